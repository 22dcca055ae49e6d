namespace Csmr.Machines;

/// <summary>FS1: a machine of the platform that counts the memory of what it has beside the rows of maps and its messages.</summary>
public interface ISizedStateMachine
{
    /// <summary>An estimate. Replicas may differ in it, so no answer may depend on it.</summary>
    long DataBytes { get; }

    /// <summary>FS7: about the most that a step with one key may read or write. Replicas may differ in it too.</summary>
    long LargestRowBytes => 0;
}
