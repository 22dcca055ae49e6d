using Csmr.Entities;

namespace Csmr.Costly;

/// <summary>An entity whose calls cost as much as the caller asks for.</summary>
[Entity]
[Creates]
public sealed class Solver
{
    private long _state = 1;

    /// <summary>Computes a new state. Each round depends on the one before.</summary>
    /// <param name="rounds">The number of rounds.</param>
    /// <returns>The state.</returns>
    public long Solve(int rounds)
    {
        var state = _state;
        for (var round = 0; round < rounds; round++)
        {
            state ^= state << 13;
            state ^= state >>> 7;
            state ^= state << 17;
        }

        return _state = state;
    }
}
