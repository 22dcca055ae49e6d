namespace Csmr.Machines;

/// <summary>The levels up to <see cref="Levels.Floor"/> at which the execution of a log has changed. Each stays for ever.</summary>
/// <remarks>
/// A replica executes each entry at the level that holds at its place, and stored logs have entries of each level. So the code on both
/// sides of these constants stays. A group takes new calls only from the floor on, so gateways and clients never ask for them. A test
/// keeps this class out of those projects. The constants above the floor are in <see cref="Levels"/>.
/// </remarks>
public static class Replay
{
    /// <summary>A restored state names the version of the machine that wrote it.</summary>
    public const int StagesVersions = 7;

    /// <summary>After a restore, answers from before it are not repeated, because the state that they describe is gone.</summary>
    public const int RestoreEndsAnswers = 7;

    /// <summary>An answer that expires, such as a lock with a lease, is not repeated after it expired.</summary>
    public const int AnswersEnd = 7;

    /// <summary>
    /// A snapshot contains the footprints of pending operations. In snapshots of lower levels, a replica computes them again from the operations, and
    /// after a change of the level the result may differ from the other replicas.
    /// </summary>
    public const int KeepsFootprints = 7;

    /// <summary>The order of the members in a request's JSON objects does not matter when a repeated request is recognised.</summary>
    public const int MembersInAnyOrder = 7;

    /// <summary>A replica stops if an assembly, or a part of one, is missing. At lower levels, it answers a fault and may differ from the others.</summary>
    public const int StopsWithoutAssembly = 7;

    /// <summary>If another state replaces a log, the log continues behind the larger end of the two. No index is given twice.</summary>
    public const int LogsGoOn = 7;

    /// <summary>Keys of <c>kv</c> that a restore writes get versions above all earlier ones.</summary>
    public const int RestoredKeysAreNew = 7;

    /// <summary>If a lease is renewed without a length, it keeps its length.</summary>
    public const int LeasesKeepLength = 7;

    /// <summary>An atomic operation can roll back what it has done, if one of its steps is refused.</summary>
    public const int TakesStepsBack = 7;

    /// <summary>A group may execute the steps of an atomic operation when it proposes a timestamp, and answers the gateway before the other groups have proposed.</summary>
    public const int ExecutesTentatively = 7;

    /// <summary>A group can have given ids to more than a thousand replicas since it was formed.</summary>
    public const int ManyReplicaIds = 7;

    /// <summary>Queues keep the length of leases, and count the dead jobs that they drop. A delay of 0 means no delay.</summary>
    public const int QueuesCountDropped = 7;

    /// <summary>The operation that lists the queues with jobs.</summary>
    public const int ListsQueues = 7;

    /// <summary>Operations that list locks, and operations that count or remove the keys of a range of <c>kv</c>.</summary>
    public const int RangesOfKeys = 7;

    /// <summary>An operation that lists keys can ask a group for those that it still has, after others were moved away.</summary>
    public const int ListsMovedKeys = 7;

    /// <summary>Values of <c>kv</c> can have a time to live.</summary>
    public const int ValuesExpire = 7;

    /// <summary>Operations of <c>kv</c> that take a list of keys, and the one that lists keys without their values.</summary>
    public const int SeveralKeys = 7;

    /// <summary>Clients can claim a lock, also to share it. They get it in the order of their claims.</summary>
    public const int LocksHaveClaims = 7;

    /// <summary>Jobs have priorities, groups, results and reasons of failure. Workers can take and complete several at once.</summary>
    public const int QueuesOrderJobs = 7;

    /// <summary>The machine <c>schedule</c>.</summary>
    public const int Schedules = 7;

    /// <summary>A group of a user's machine names the build that executes its log. Entities need this.</summary>
    public const int NamesBuilds = 8;

    /// <summary>A group stores the identity of its cluster. Backups and the restore at the start need this.</summary>
    public const int KeepsIdentity = 8;

    /// <summary>A schedule stores no time that is not after its last run.</summary>
    public const int RunsGoForward = 8;

    /// <summary>A schedule keeps its runs if its expression or its zone is sent in another spelling.</summary>
    public const int SchedulesCompareMeanings = 8;

    /// <summary>With <c>missed: skip</c>, a run that is too late gets no further attempt.</summary>
    public const int SkipsLateAttempts = 8;

    /// <summary>A key of <c>kv</c> is missing for every operation from its end on, also before the leader has deleted it.</summary>
    public const int KeysEndOnTime = 8;

    /// <summary>The list of queues counts jobs whose last lease has ended as dead. A result is missing from its end on.</summary>
    public const int QueuesEndOnTime = 8;

    /// <summary>A job that is completed with <c>ttlSeconds</c> and without a value is kept as done. With 0 seconds, a result has no end.</summary>
    public const int JobsEndWithoutValue = 8;

    /// <summary>If the length of a lock's lease is not stored, a renewal without a length keeps its end.</summary>
    public const int OldLeasesKeepEnd = 8;

    /// <summary>Operations with the ending <c>-v3</c> replace those that did only a part of their job, or showed a part of a list.</summary>
    public const int ThirdManifestVersion = 8;

    /// <summary>A program can read any member of a JSON value, and checks the types of such values when a step runs.</summary>
    public const int StepsReadMembers = 8;

    /// <summary>A program can multiply integers.</summary>
    public const int StepsMultiply = 8;

    /// <summary>A program marks the steps of users' machines. If such a step throws, the other steps are rolled back.</summary>
    public const int FaultsTakeStepsBack = 8;

    /// <summary>A call that is executed behind a restore, in the same log entry, keeps its answer for repetitions.</summary>
    public const int RestoreSplitsEntry = 8;

    /// <summary>Groups have the operation <c>$verify</c>, and servers answer the verifier and the balancer.</summary>
    public const int VerifiesReplicas = 8;

    /// <summary>A group without work sends few heartbeats, and its replicas can be woken. No replica answers differently for it.</summary>
    public const int GroupsIdle = 8;

    /// <summary>Clients can find and cancel jobs, empty a queue, and limit it. A job stores since when it waits.</summary>
    public const int ManagesQueues = 8;

    /// <summary>Clients can pause a schedule and run it at once. Time zones can have the names of Windows.</summary>
    public const int ManagesSchedules = 8;

    /// <summary><c>delete</c> of <c>kv</c> can expect a version, and <c>put</c> can keep a time to live.</summary>
    public const int CarefulWrites = 8;

    /// <summary>A step can use all keys that a group has of a store with several groups. Followers get the changes of moved keys.</summary>
    public const int SpreadsOperations = 8;

    /// <summary>If a step of a transaction does not meet its condition, the refusal has the answers that it has looked at.</summary>
    public const int RefusalsTellAnswers = 8;

    /// <summary>
    /// The states, arguments and results of entities come back as they were, or the call fails. All rules of arguments count.
    /// </summary>
    public const int ExactValues = 9;

    /// <summary>
    /// Steps compare numbers by their values, and compute exactly with fractions. Manifests have the type <c>decimal</c>.
    /// </summary>
    public const int ExactNumbers = 9;

    /// <summary>A group with entities refuses a build in which a stored member looks renamed.</summary>
    public const int RefusesRenames = 9;

    /// <summary>A call of an entity fails at a limit of steps, depth or size. No time-out or time zone counts in it.</summary>
    public const int CountsSteps = 9;

    /// <summary>A build runs with its own libraries. Its id covers all of them, and the order of texts if it compares any.</summary>
    public const int OwnLibraries = 9;

    /// <summary>A group gives up atomic calls that wait too long and are not in doubt, and refuses work behind the others.</summary>
    public const int GivesCallsUp = 9;

    /// <summary>An operator can give up a group that has lost its data. The others end the calls that wait for it.</summary>
    public const int ResetsGroups = 9;

    /// <summary>A group stores which of its replicas may be wrong. These pass nothing on.</summary>
    public const int LogsVerdicts = 9;

    /// <summary>A queue can have settings of its own, in place of those of its service.</summary>
    public const int ConfiguresQueues = 9;

    /// <summary>A group shows the later calls of an entity to the console.</summary>
    public const int ShowsLaterCalls = 9;

    /// <summary>A command can carry the trace of its call, and a job keeps it for its handler.</summary>
    public const int KeepsTraces = 9;

    /// <summary>A C# method can change several entities in one atomic call. Its steps pass states, which no answer shows.</summary>
    public const int JoinsEntities = 9;

    /// <summary>A method can leave messages for other entities, and jobs for queues.</summary>
    public const int SendsMessages = 9;

    /// <summary>Entities can be found by their members.</summary>
    public const int IndexesEntities = 9;

    /// <summary>The machine <c>workflow</c> exists, and entities can send to it.</summary>
    public const int RunsWorkflows = 9;

    /// <summary>Each receiver has a share of a full outbox. A delivery waits for room only behind older messages.</summary>
    public const int SharesOutboxes = 10;

    /// <summary>The messages and later calls of one log entry end at a budget of steps. A receiver can give a delivery up.</summary>
    public const int BoundsDeliveries = 10;

    /// <summary>A command can forbid its entity to grow. So a full group can execute the calls that free room.</summary>
    public const int ForbidsGrowth = 10;

    /// <summary>A given null is a value, a typed id can be a key, and a payload names its derived class.</summary>
    public const int KeepsValuesWhole = 10;

    /// <summary>A switch of builds carries the leader's comparison of all that the builds store.</summary>
    public const int ComparesStoredTypes = 10;

    /// <summary>
    /// A workflow counts the takes of its work, keeps its events in order and knows its descendants. It can be rewound, and an operator can
    /// change its settings.
    /// </summary>
    public const int EndsWorkflows = 10;

    /// <summary>One proposal can have the messages of several groups.</summary>
    public const int BundlesMessages = 10;

    /// <summary>The two groups of an operation can send each other their entities, and both run the method.</summary>
    public const int SharesRuns = 10;

    /// <summary>A replica can tell that a page of an index has stayed the same, so a query of partitions needs no log.</summary>
    public const int ReadsIndexesWithoutLog = 10;

    /// <summary>A class can have migrations, and an index can have a computed member.</summary>
    public const int MigratesEntities = 10;

    /// <summary>One call reads the states of several entities, by their keys or by an index.</summary>
    public const int ReadsManyEntities = 10;

    /// <summary>An operator can store rows of a file as entities.</summary>
    public const int ImportsEntities = 10;

    /// <summary>Groups have the operation <c>$erase</c>, and servers delete the files that are older than it.</summary>
    public const int ErasesData = 10;
}
