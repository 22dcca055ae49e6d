using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting.Liveness;

/// <summary>
/// Lets a silo join while a link is cut. Orleans waits until each active silo answers, and has no option for that. This life cycle ends
/// the wait as soon as <see cref="ReachCheck"/> allows the join.
/// </summary>
internal sealed class JoiningLifecycle(IServiceProvider services, ILocalSiloDetails self, ILogger<SiloLifecycleSubject> logger)
    : SiloLifecycleSubject(logger, self)
{
    public override IDisposable Subscribe(string observerName, int stage, ILifecycleObserver observer) => base.Subscribe(
        observerName,
        stage,
        (observerName, stage) is ("MembershipAgent", ServiceLifecycleStage.ValidateInitialConnectivity)
            ? new ShortenedWait(observer, services)
            : observer);

    private sealed class ShortenedWait(ILifecycleObserver orleans, IServiceProvider services) : ILifecycleObserver
    {
        public async Task OnStart(CancellationToken cancellationToken = default)
        {
            using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var reach = services.GetRequiredService<ReachCheck>();
            var token = done.Token;
            Task[] waits = [orleans.OnStart(token), Task.Run(() => reach.WaitForJoinAsync(token), CancellationToken.None)];
            var first = await Task.WhenAny(waits);
            await done.CancelAsync();
            Task.WhenAll(waits).Ignore();
            await first;
        }

        public Task OnStop(CancellationToken cancellationToken = default) => orleans.OnStop(cancellationToken);
    }
}
