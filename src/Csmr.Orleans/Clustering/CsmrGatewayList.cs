using Orleans.Messaging;

namespace Csmr.Providers;

/// <summary>
/// Gives clients the active silos. If the table cannot be read, it throws: an empty list would replace the client's good one.
/// </summary>
internal sealed class CsmrGatewayList(CsmrMembershipTable table, TimeSpan refreshPeriod) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => refreshPeriod;

    bool IGatewayListProvider.IsUpdatable => true;

    public Task InitializeGatewayListProviderAsync(CancellationToken cancellationToken = default) =>
        table.InitializeMembershipTableAsync(tryInitTableVersion: false, cancellationToken);

    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken = default) =>
    [
        .. from row in (await table.ReadAllAsync(cancellationToken)).Members
           let silo = row.Item1
           where silo is { Status: SiloStatus.Active, ProxyPort: > 0 }
           select SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation).ToGatewayUri(),
    ];

    Task IGatewayListProvider.InitializeGatewayListProvider() => InitializeGatewayListProviderAsync(CancellationToken.None);

    Task<IList<Uri>> IGatewayListProvider.GetGateways() => GetGatewaysAsync(CancellationToken.None);
}
