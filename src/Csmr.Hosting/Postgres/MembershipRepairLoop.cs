using System.Data.Common;
using Csmr.Grains;
using Microsoft.Extensions.Logging;
using Npgsql;
using Orleans.Runtime;

namespace Csmr.Hosting.Postgres;

/// <summary>
/// Repairs the membership table after the database was restored from a backup, or lost and created again. Orleans ignores a table with a lower version. New silos would not see the
/// running ones and would write new versions, until all running silos would stop at once, because their rows are missing. Therefore each running silo first writes its row again,
/// and then one of them raises the version.
/// </summary>
/// <param name="source">The database.</param>
/// <param name="self">This silo.</param>
/// <param name="membership">This silo's view of the cluster.</param>
/// <param name="context">The clock and the host.</param>
/// <param name="logger">Reports a table that has gone back.</param>
internal sealed partial class MembershipRepairLoop(
    NpgsqlDataSource source, ILocalSiloDetails self, IClusterMembershipService membership, LoopContext context,
    ILogger<MembershipRepairLoop> logger)
    : BackgroundLoop("membership-repair", OnFailure.Retry(Pause, longest: Pause), context)
{
    private const string RestoreOwnRow = """
        INSERT INTO csmr.membership_version (deployment) VALUES (@cluster) ON CONFLICT DO NOTHING;
        INSERT INTO csmr.membership_silo (deployment, address, port, generation, name, host_name, status, proxy_port, start_time, alive_time)
        VALUES (@cluster, @address, @port, @generation, @name, @host, @active, @proxy, now(), now())
        ON CONFLICT (deployment, address, port, generation) DO UPDATE SET status = EXCLUDED.status, alive_time = now()
        """;

    private const string CountRows = """
        SELECT count(*) FROM csmr.membership_silo
        WHERE deployment = @cluster AND status = @active AND address || ' ' || port || ' ' || generation = ANY (@silos)
        """;

    private const string RaiseVersion = "UPDATE csmr.membership_version SET version = @known + 1, changed_at = now() WHERE deployment = @cluster AND version < @known";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    /// <summary>The time after which a silo without a row counts as stopped.</summary>
    private static readonly TimeSpan RowLimit = TimeSpan.FromSeconds(30);

    private DateTimeOffset? _since;

    protected override TimeSpan? FirstPause => Pause;

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        await LookAsync(stopping);
        return Pause;
    }

    protected override bool TryReport(Exception cause)
    {
        if (cause is not DbException)
        {
            return false;
        }

        // The pause does not grow, because the other silos wait for this one's row only until RowLimit.
        LogUnreachable(cause.Message);
        return true;
    }

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        // The order matters: a table without a fault is never older than the silo's earlier view.
        var known = membership.CurrentSnapshot;
        if (known.GetSiloStatus(self.SiloAddress) != SiloStatus.Active || await VersionAsync(cancellationToken) >= known.Version.Value)
        {
            _since = null;
            return;
        }

        if (_since is null)
        {
            LogGoneBack(self.Name);
            _since = DateTimeOffset.UtcNow;
        }

        var own = self.SiloAddress;
        await ExecuteAsync(
            RestoreOwnRow,
            cancellationToken,
            ("address", own.Endpoint.Address.ToString()),
            ("port", own.Endpoint.Port),
            ("generation", own.Generation),
            ("name", self.Name),
            ("host", self.DnsHostName),
            ("proxy", self.GatewayAddress?.Endpoint.Port ?? 0),
            ("active", (int)SiloStatus.Active));
        var silos = known.Members.Values.Where(static member => member.Status == SiloStatus.Active).Select(static member => FormatRow(member.SiloAddress)).ToArray();
        await using var count = Command(CountRows, ("silos", silos), ("active", (int)SiloStatus.Active));
        if ((long)(await count.ExecuteScalarAsync(cancellationToken))! == silos.Length || DateTimeOffset.UtcNow - _since > RowLimit)
        {
            await ExecuteAsync(RaiseVersion, cancellationToken, ("known", (int)known.Version.Value));
        }
    }

    private static string FormatRow(SiloAddress silo) => FormattableString.Invariant($"{silo.Endpoint.Address} {silo.Endpoint.Port} {silo.Generation}");

    private async Task<int> VersionAsync(CancellationToken cancellationToken)
    {
        await using var command = Command("SELECT coalesce(max(version), -1) FROM csmr.membership_version WHERE deployment = @cluster");
        return (int)(await command.ExecuteScalarAsync(cancellationToken))!;
    }

    private async Task ExecuteAsync(string statements, CancellationToken cancellationToken, params (string Name, object Value)[] parameters)
    {
        await using var command = Command(statements, parameters);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private NpgsqlCommand Command(string statements, params ReadOnlySpan<(string Name, object Value)> parameters)
    {
        var command = source.CreateCommand(statements);
        command.Parameters.AddWithValue("cluster", self.ClusterId);
        foreach (var (name, value) in parameters)
        {
            command.Parameters.AddWithValue(name, value);
        }

        return command;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The membership table in the database is older than before, for example because a backup was restored. Server {Name} and the others write themselves into it again. Calls are not affected.")]
    private partial void LogGoneBack(string name);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The membership table could not be checked: {Reason}")]
    private partial void LogUnreachable(string reason);
}
