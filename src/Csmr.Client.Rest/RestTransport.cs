namespace Csmr.Client.Rest;

/// <summary>Sends the attempts of calls as HTTP requests. Thread-safe.</summary>
/// <param name="gateways">The gateways.</param>
/// <param name="describe">Loads the description of the operations.</param>
internal sealed class RestTransport(Gateways gateways, Func<Task<byte[]>> describe) : ICallTransport
{
    /// <inheritdoc/>
    public bool ConnectsInBackground => false;

    /// <inheritdoc/>
    public long Connection => gateways.Current;

    /// <inheritdoc/>
    public Task<byte[]> DescribeAsync() => describe();

    /// <inheritdoc/>
    public ISentCall Send(ClientCall call, TimeSpan given)
    {
        // The gateway must answer before the application's HTTP client gives the request up.
        var most = TimeSpan.FromTicks(Math.Max((gateways.RequestMax - RetryOptions.Transit).Ticks, gateways.RequestMax.Ticks / 2));
        return new SentRequest(gateways, call, given < most ? given : most);
    }

#pragma warning disable CA1001 // The source has a timer only for the last seconds of a request that was given up.
    private sealed class SentRequest : ISentCall
#pragma warning restore CA1001
    {
        private readonly CancellationTokenSource _abort = new();
        private readonly Gateways _gateways;
        private readonly ClientCall _call;
        private readonly TimeSpan _given;
        private readonly Lock _lock = new();
        private CountedBody? _body;
        private bool _isGivenUp;
        private volatile int _gateway;

        public SentRequest(Gateways gateways, ClientCall call, TimeSpan given)
        {
            (_gateways, _call, _given, _gateway) = (gateways, call, given, gateways.Current);
            Answer = SendAsync();
        }

        public Task<Attempt> Answer { get; }

        public void AvoidGateway() => _gateways.Avoid(_gateway);

        public bool GiveUp()
        {
            bool isSent;
            lock (_lock)
            {
                (_isGivenUp, isSent) = (true, _body?.TryHoldBack() == false);
            }

            if (isSent && _call is { Options.OnLateAnswer: not null, IsWaiting: false })
            {
                // The answer may contain a lock or a job.
                _abort.CancelAfter(_given + (4 * RetryOptions.Transit));
            }
            else
            {
                // The gateway notices it, and takes nothing more for this call.
                _abort.Cancel();
            }

            return isSent;
        }

        /// <summary>Sends the call. If a gateway cannot be reached, it goes to the next one at once.</summary>
        private async Task<Attempt> SendAsync()
        {
            for (var left = _gateways.Count - 1; ; left--)
            {
                var body = NextBody();
                try
                {
                    using var response = await _gateways.SendAsync(_gateway, address => RestRequest.Create(_call, address, body, _given), _abort.Token).ConfigureAwait(false);
                    var attempt = await RestReply.ReadAsync(response, _call.Options.IsExplained).ConfigureAwait(false);
                    return attempt with { WasRepeated = body.Count > 1, IsUnwanted = RestReply.ReadUnwanted(response) };
                }
                catch (Exception cause)
                {
                    if (!body.TryHoldBack())
                    {
                        return Attempt.Lost(cause);
                    }

                    if (left == 0 || _abort.IsCancellationRequested)
                    {
                        return Attempt.NotSent(_call, cause as ObjectDisposedException ?? (Exception)_gateways.Explain(cause));
                    }

                    _gateway = _gateways.Avoid(_gateway);
                }
            }
        }

        private CountedBody NextBody()
        {
            lock (_lock)
            {
                _body = new CountedBody(_call.Arguments);
                if (_isGivenUp)
                {
                    _body.TryHoldBack();
                }

                return _body;
            }
        }
    }
}
