using Csmr.Machines;

namespace Csmr.Replication.Multicast;

/// <summary>With its proposal, a group offers to run the method of an operation over two groups itself (<see cref="SharedRuns"/>).</summary>
/// <param name="Build">The group's build.</param>
/// <param name="Level">The group's level.</param>
/// <param name="Home">The taken entity whose group would run the method alone; null from the other group.</param>
internal sealed record RunOffer(string Build, int Level, Value Home)
{
    public static RunOffer Read(ref WireReader reader)
    {
        var (build, level, home) = (reader.String(), reader.Number(), reader.Value());
        return level is >= Replay.SharesRuns and <= int.MaxValue
            ? new RunOffer(build, (int)level, home)
            : throw new WireFormatException($"a group offers a run at level {level}");
    }

    public bool HasCodeOf(RunOffer other) => Build == other.Build && Level == other.Level;

    public void Write(WireWriter writer)
    {
        writer.String(Build);
        writer.VarUInt((uint)Level);
        writer.Value(Home);
    }
}
