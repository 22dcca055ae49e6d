using Csmr.Grains.Replicas;
using Csmr.Replication.Ports;

namespace Csmr.Unit.Tests.Changes;

/// <summary>Knows no shape of a program, and parses each one whole.</summary>
internal sealed class ParsingLanguage : ICompositeLanguage
{
    public ICompositeRun Start(ReadOnlyMemory<byte> program) => throw new NotSupportedException();

    public ICompositeRun Start(ReadOnlyMemory<byte> program, Func<int> getLevel) => new CompositeLanguage().Start(program, getLevel);
}
