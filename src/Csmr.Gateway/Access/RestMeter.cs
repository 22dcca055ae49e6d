using System.Diagnostics.Metrics;
using Csmr.Gateway.Problems;
using Csmr.Grains;

namespace Csmr.Gateway.Access;

/// <summary>The metrics of the REST interface.</summary>
internal static class RestMeter
{
    private static readonly Meter Meter = new(GrainMeter.Name);

    private static readonly StandingCounter Refusals =
        new(Meter, "csmr.rest.refusals", "{request}", "Requests that access control or a limit of the server has refused", "problem");

    private static volatile bool _hasAccessFault;

    static RestMeter()
    {
        Meter.CreateObservableGauge(
            "csmr.access.faulty", static () => _hasAccessFault ? 1 : 0, description: "1 if the changed access file has an error, else 0");
        Array.ForEach([ProblemTypes.Unauthenticated, ProblemTypes.Forbidden, ProblemTypes.TooManyRequests, ProblemTypes.Overloaded], static type => Refusals.Expect(type.Slug));
    }

    /// <summary>Sets whether the current access file has an error. The first call, at the start, makes the metric appear before there is an error.</summary>
    /// <param name="hasFault">Whether it has an error.</param>
    public static void AccessFile(bool hasFault) => _hasAccessFault = hasFault;

    /// <summary>Counts a refused request.</summary>
    /// <param name="problem">The type of the problem in the answer.</param>
    public static void Refused(string problem) => Refusals.Add(problem);
}
