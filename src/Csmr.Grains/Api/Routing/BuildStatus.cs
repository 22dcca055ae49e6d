namespace Csmr.Grains.Routing;

/// <summary>The builds of a user's machine at one replica.</summary>
/// <param name="Running">The build that its server was started with.</param>
/// <param name="Named">The build that its group has named; null before it has, and while the replica waits.</param>
[GenerateSerializer, Immutable, Alias("csmr.BuildStatus")]
public sealed record BuildStatus([property: Id(0)] string Running, [property: Id(1)] string? Named)
{
    /// <summary>The build that the replica lacks; null if it executes.</summary>
    [Id(2)]
    public string? Missing { get; init; }

    /// <summary>At a leader: whether the group is about to go over to <see cref="Running"/>.</summary>
    [Id(3)]
    public bool IsSwitching { get; init; }

    /// <summary>At a leader: why the group does not go over to <see cref="Running"/>; null if nothing holds it back.</summary>
    [Id(4)]
    public string? Obstacle { get; init; }

    /// <summary>For an entity: the signatures of the operations of <see cref="Named"/>.</summary>
    [Id(5)]
    public string[] Signatures { get; init; } = [];

    /// <summary>At a leader: whether <see cref="Running"/> does not fit the group's data.</summary>
    [Id(6)]
    public bool IsRefused { get; init; }

    /// <summary>Null if no entity of the group waits for a migration.</summary>
    [Id(7)]
    public MigrationStatus? Migration { get; init; }

    /// <summary>At a leader: whether the switch will migrate entities, and so waits for the other groups of its process.</summary>
    [Id(8)]
    internal bool GoesLast { get; init; }

    /// <summary>Puts the name of a service in front of an operation or a signature, unless its group has that name too.</summary>
    internal static string Qualify(GroupId group, GroupId shard, string operation) =>
        shard.Service.SequenceEqual(group.Service) ? operation : $"{shard.Service}.{operation}";
}
