namespace Csmr.Client;

/// <summary>A client of this project, or a session of one. A mock or a decorator of an application is none.</summary>
internal interface IClusterCaller
{
    TimeProvider Time { get; }

    ClusterOperations Operations { get; }
}
