namespace Csmr.Grains.Checkpoints;

/// <summary>Removes deleted and overwritten values from the files of all replicas.</summary>
public interface IClusterErasure
{
    /// <summary>No call waits longer for its answer.</summary>
    static TimeSpan UsualGrace => TimeSpan.FromSeconds(60);

    /// <summary>Begins the job.</summary>
    /// <param name="grace">For how long callers may still repeat the calls from before, and get their answers.</param>
    /// <exception cref="JobRefusedException">It cannot begin.</exception>
    JobStatus Begin(TimeSpan grace);
}
