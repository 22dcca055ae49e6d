using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Builds;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Replicas;

/// <summary>
/// The services of the silo from which a <see cref="RunningReplica"/> builds its parts. A part gets only those that it uses.
/// </summary>
internal sealed record ReplicaServices(
    LocalReplicas Local,
    LocalStorage Storage,
    ReplicaReports Reports,
    SiloMap Silos,
    GroupClient Groups,
    AgreedLevels Levels,
    IMessageCalls Messages,
    IStateScan Scan,
    IGrainFactory Grains,
    TimeProvider Clock);
