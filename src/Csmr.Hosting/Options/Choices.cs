namespace Csmr.Hosting.Options;

/// <summary>The role of this process.</summary>
internal enum ServerRole
{
    /// <summary>The replicas of all nodes and a gateway, in one process.</summary>
    All = 0,

    /// <summary>The replicas of one node.</summary>
    Replica = 1,

    /// <summary>A gateway for REST, without replicas.</summary>
    Gateway = 2,
}

/// <summary>How silos find each other.</summary>
internal enum ClusteringKind
{
    /// <summary>In the memory of this process.</summary>
    Embedded = 0,

    /// <summary>In a table of a PostgreSQL database.</summary>
    Postgres = 1,

    /// <summary>In a table that some of the servers keep.</summary>
    Seeds = 2,
}

/// <summary>A setting that is on or off.</summary>
internal enum Toggle
{
    /// <summary>Off.</summary>
    Off = 0,

    /// <summary>On.</summary>
    On = 1,
}

/// <summary>The format of the log.</summary>
internal enum LogFormat
{
    /// <summary>For people: the time and the message.</summary>
    Line = 0,

    /// <summary>For programs: a JSON object for each message.</summary>
    Json = 1,
}
