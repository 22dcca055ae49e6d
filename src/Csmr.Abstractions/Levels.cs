namespace Csmr;

/// <summary>
/// The features of a group depend on its level, a number in the group's log. Servers of two releases work together at the older release's level. When
/// all servers run the new release, the level rises, and the features below take effect.
/// </summary>
/// <remarks>
/// All replicas must execute a log in the same way, and every later release executes old logs. So each change of an answer, a refusal's text, a
/// footprint or a snapshot gets a constant here. When the floor reaches its level, it moves to <c>Replay</c> of <c>Csmr.Machines</c>, and
/// gateways stop asking for it.
/// </remarks>
public static class Levels
{
    /// <summary>The first level. A group has it if its log contains no other one.</summary>
    public const int First = 6;

    /// <summary>V12: the lowest level at which a group takes calls, that of the previous release. Replicas replay all lower ones.</summary>
    internal const int Floor = 10;

    /// <summary>The newest level that this program knows.</summary>
    public const int Newest = 11;

    /// <summary>A large backup in a bucket has several files. Older programs cannot restore it.</summary>
    public const int DividesBackups = 11;

    /// <summary>The rules of a method's parameters hold if other code calls it. A step can check a computed value before it runs.</summary>
    public const int HoldsRules = 11;

    /// <summary>An index takes a null as a value, unless its attribute says otherwise.</summary>
    public const int FindsNulls = 11;

    /// <summary>A class that is compiled for this level must say which calls create its entity.</summary>
    public const int DemandsCreates = 11;

    /// <summary>A class that is compiled for this level is refused if the check cannot judge its code.</summary>
    public const int RefusesDoubts = 11;

    /// <summary>A call fails if it would lose a value, also in a group that had entities at level 8.</summary>
    public const int RefusesAllLosses = 11;

    /// <summary>A group with entities has a secret, from which their random numbers and ids come.</summary>
    public const int KeepsSecret = 11;

    /// <summary>A group gets only its own steps of a large atomic call, and only the results that these need.</summary>
    public const int SplitsCalls = 11;

    /// <summary>A call that counts, lists or deletes keys of a store ends or refuses at 256 MiB of values, or a million expired keys.</summary>
    public const int BoundsScans = 11;

    /// <summary>A batch of commands ends when it has added a mebibyte to the memory. Its other commands are sent again.</summary>
    public const int BoundsBatches = 11;

    /// <summary>The groups of an atomic call share the bytes of a page.</summary>
    public const int SharesPages = 11;

    /// <summary>
    /// The result of a method has 4 MiB at most, and 1 MiB if a group keeps it. Before, it had 64 MiB. The groups of an atomic call share a
    /// limit for its results.
    /// </summary>
    public const int BoundsResults = 11;

    /// <summary>
    /// A group can drop old answers and keep their idempotency keys, as many as its memory holds. A key of a call that has come from
    /// another service fits no call of the group's own. A checkpoint has the keys.
    /// </summary>
    public const int KeepsKeys = 11;

    /// <summary>Dead jobs, results of jobs, refused later calls, failed workflows and their events stay until somebody ends them.</summary>
    public const int KeepsFailedWork = 11;

    /// <summary>A rewind compares the type and the message of a failure with each cause of the instance's failure.</summary>
    public const int FindsCauses = 11;

    /// <summary>After a restore, versions, tokens and other numbers go on from the time in microseconds.</summary>
    public const int SkipsNumbers = 11;

    /// <summary>The cut of a group with entities has the description of their class, and so have checkpoints and exports.</summary>
    public const int DescribesClasses = 11;

    /// <summary>A lock refuses a claim with both <c>shared</c> and <c>places</c>. Before, it ignored the first.</summary>
    public const int IgnoresNoArguments = 11;

    /// <summary>A group that has left the manifest has its records in a file of its own, and an operator can drop it.</summary>
    public const int DropsServices = 11;

    /// <summary>An operator can delete an entity without running code of its class.</summary>
    public const int DeletesAnyKey = 11;

    /// <summary>An operation whose entities are all in one group is one plain command.</summary>
    public const int RunsMethods = 11;

    /// <summary>Several services of entities can share a group.</summary>
    public const int SharesGroups = 11;

    /// <summary>Workflows and the times at which keys expire can move to disk. The previous release could not read them there.</summary>
    public const int StoresWork = 11;
}
