namespace Csmr.Client;

/// <summary>The way to the gateways: Orleans or REST. It sends single attempts. <see cref="RetryingCall"/> decides about all others.</summary>
internal interface ICallTransport
{
    /// <summary>Whether the transport connects in the background, so that calls wait for a connection.</summary>
    bool ConnectsInBackground { get; }

    /// <summary>Changes when the transport has a new connection, because the cluster may be another one then.</summary>
    long Connection { get; }

    /// <summary>Sends a call once.</summary>
    /// <param name="call">The call.</param>
    /// <param name="given">The time within which the gateway answers.</param>
    ISentCall Send(ClientCall call, TimeSpan given);

    /// <summary>Loads the JSON of <c>GET /v1/operations</c>.</summary>
    Task<byte[]> DescribeAsync();
}

/// <summary>One attempt of a call that is under way.</summary>
internal interface ISentCall
{
    /// <summary>Completes with the answer, or with the reason why there is none. It has no time limit.</summary>
    Task<Attempt> Answer { get; }

    /// <summary>Sends the next calls to another gateway than this one's.</summary>
    void AvoidGateway();

    /// <summary>The caller does not wait for the answer any more.</summary>
    /// <returns>Whether a gateway can have got the call.</returns>
    bool GiveUp();
}
