namespace Csmr.Hosting.Options;

/// <summary>The ports that the operator has opened to everybody who reaches them.</summary>
[Flags]
internal enum OpenPorts
{
    None = 0,

    /// <summary>REST, the console, the metrics and the port for workflows.</summary>
    Rest = 1,

    /// <summary>The ports between servers, also that of a seed.</summary>
    Servers = 2,

    /// <summary>The port for Orleans clients.</summary>
    Clients = 4,
}
