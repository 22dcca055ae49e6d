using Csmr.Client;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Applications;
using Csmr.Hosting.Plans;
using Csmr.Hosting.Silos;
using Orleans.Configuration;

namespace Csmr.Hosting;

/// <summary>Adds CSMR to an Orleans silo that your program has already.</summary>
public static class CsmrSiloExtensions
{
    /// <summary>
    /// Runs a composition in this silo, and registers an <see cref="ICsmrCaller"/> for your grains and services. Each silo of the cluster
    /// must call this, with the same manifest.
    /// </summary>
    /// <param name="silo">The silo's builder.</param>
    /// <param name="manifest">The manifest's file. It can name the entities of your program.</param>
    /// <param name="node">
    /// A node of the manifest, whose replicas run here. It becomes the silo's name. Null for a silo that only takes calls.
    /// </param>
    /// <param name="data">The directory for data. The node uses a subdirectory with its name.</param>
    /// <param name="replacedBuilds">Earlier builds whose log entries the running one executes, as with <c>--replace-build</c>.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The manifest or the directory cannot be used. The message says what to do.</exception>
    public static ISiloBuilder AddCsmr(
        this ISiloBuilder silo, string manifest, string? node = null, string data = "data", IReadOnlyList<string>? replacedBuilds = null)
    {
        ArgumentNullException.ThrowIfNull(silo);
        ArgumentException.ThrowIfNullOrEmpty(manifest);
        try
        {
            var warnings = new StringWriter();
            var plan = PlanReader.Read(manifest, warnings, UserProgram.Running, node is null ? null : data, hasAllNodes: false);
            if (node is null)
            {
                silo.AddCsmrGateway(plan);
            }
            else if (plan.Nodes.Contains(node))
            {
                silo.Configure<SiloOptions>(options => options.SiloName = node);
                JoinedStorage.Add(silo, warnings.ToString(), new SiloSettings
                {
                    Name = node,
                    Cluster = plan.Name,
                    Plan = plan,
                    Clustering = static _ => { },
                    Directory = Path.GetFullPath(Path.Combine(data, node)),
                    ReplacedBuilds = replacedBuilds ?? [],
                });
            }
            else
            {
                throw new ArgumentException($"'{node}' is no node of the manifest. It has {string.Join(", ", plan.Nodes)}.", nameof(node));
            }
        }
        catch (Exception cause) when (cause is not ArgumentException)
        {
            throw new InvalidOperationException($"CSMR cannot start: {StartFailures.Explain(cause).Message}", cause);
        }

        ClientListener.Use(silo.Services);
        ProgramServices.AddCaller(silo.Services);
        return silo;
    }

    /// <summary>
    /// Serves REST, the console and the metrics on a port of their own, so that <c>csmr</c> can manage the cluster. The settings of REST
    /// and of checkpoints come from the section <c>Csmr:Server</c>, or from <c>CSMR_</c> variables.
    /// </summary>
    /// <param name="silo">The builder of a silo that also calls <see cref="AddCsmr"/>.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">A setting is wrong. The message says what to do.</exception>
    public static ISiloBuilder AddCsmrRest(this ISiloBuilder silo)
    {
        ArgumentNullException.ThrowIfNull(silo);
        JoinedRest.Add(silo.Services, ApplicationSettings.Read(silo.Configuration));
        return silo;
    }
}
