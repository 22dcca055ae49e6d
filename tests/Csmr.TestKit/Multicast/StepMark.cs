namespace Csmr.TestKit.Multicast;

/// <summary>A step of the protocol that has happened in a simulation.</summary>
/// <param name="Event">The number of its event.</param>
/// <param name="AtUs">The time of that event.</param>
/// <param name="Step">What happened.</param>
public readonly record struct StepMark(long Event, long AtUs, string Step);
