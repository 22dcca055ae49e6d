using Csmr.Client;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Csmr.Providers;

/// <summary>
/// Keeps grain states. It reports a conflict only if another activation has written (N2), and stores each entry and job once (N3).
/// Its methods stay on the grain's scheduler, because they change the grain's state.
/// </summary>
internal sealed class CsmrGrainStorage(
    Backend backend, CsmrGrainStorageOptions options, StateSerializer serializer, IActivatorProvider activators,
    IGrainContextAccessor contexts)
    : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe<CsmrGrainStorage>(ServiceLifecycleStage.ApplicationServices, backend.StartAsync);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        ReadAsync(new StateKey(backend, stateName, grainId, cancellationToken), grainState).ForCallersAsync();

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        SaveAsync(new StateKey(backend, stateName, grainId, cancellationToken), grainState).ForCallersAsync();

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        ClearAsync(new StateKey(backend, stateName, grainId, cancellationToken), grainState).ForCallersAsync();

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    /// <summary>Finds out what has become of a write whose outcome was unknown.</summary>
    private static async Task SettleAsync<T>(StateKey key, IGrainState<T> state)
    {
        if (StateTag.Read(state.ETag) is not { Doubt: not null } tag)
        {
            return;
        }

        var (stored, version) = await key.SettleAsync(tag);
        if (stored.Write != tag.Doubt && !(stored.IsBlank && tag.DoubtsDeletion))
        {
            throw Conflict(key, state, version);
        }

        (state.ETag, state.RecordExists) = (new StateTag(version).Text, stored.HasState);
        (state.State as StateWithOutbox)?.Forget(stored.Sent);
    }

    /// <summary>Makes a call that expects the state's version. If its outcome is unknown, the state's tag keeps its id.</summary>
    private static async Task ChangeAsync<T>(StateKey key, IGrainState<T> state, string id, Func<long, Task<ConditionalWrite>> change)
    {
        var tag = StateTag.Read(state.ETag);
        if (tag.Version < 0)
        {
            throw Conflict(key, state, (await key.ReadAsync()).Version);
        }

        ConditionalWrite result;
        try
        {
            result = await change(tag.Version);
        }
        catch (Exception cause)
            when (cause is not (CsmrException { Certainty: Certainty.NotDone } or CsmrCanceledException { Certainty: Certainty.NotDone }))
        {
            state.ETag = (tag with { Doubt = id }).Text;
            throw;
        }

        state.ETag = result.IsDone ? new StateTag(result.Version).Text : throw Conflict(key, state, result.Version);
    }

    private static InconsistentStateException Conflict<T>(StateKey key, IGrainState<T> state, long stored) =>
        new($"Another activation or program has changed the state '{key.Text}'.", new StateTag(stored).Text, state.ETag);

    private async Task ReadAsync<T>(StateKey key, IGrainState<T> state)
    {
        var (stored, version) = await key.SettleAsync(StateTag.Read(state.ETag));
        state.State = serializer.Read<T>(stored, key.Text) ?? Create<T>();
        (state.ETag, state.RecordExists) = (new StateTag(version).Text, stored.HasState);
    }

    private async Task SaveAsync<T>(StateKey key, IGrainState<T> state)
    {
        await SettleAsync(key, state);
        await WriteAsync(key, state, () => serializer.Write(state.State, key.Text));
    }

    private async Task ClearAsync<T>(StateKey key, IGrainState<T> state)
    {
        await SettleAsync(key, state);
        if (!options.DeleteStateOnClear || state.State is StateWithOutbox { Waiting.Count: > 0 })
        {
            await WriteAsync(key, state, static () => new StoredState());
        }

        if (options.DeleteStateOnClear)
        {
            await ChangeAsync(key, state, StateTag.NewDeletionId(), key.DeleteAsync);
        }

        (state.State, state.RecordExists) = (Create<T>(), false);
    }

    private async Task WriteAsync<T>(StateKey key, IGrainState<T> state, Func<StoredState> getValue)
    {
        if (options.DeleteStateOnClear && StateTag.Read(state.ETag).Version == 0)
        {
            var reserved = await key.ReserveAsync();
            state.ETag = reserved.IsDone ? new StateTag(reserved.Version).Text : throw Conflict(key, state, reserved.Version);
        }

        // No await lies between the state and its items, because a reentrant grain could change both there.
        var outbox = state.State as StateWithOutbox;
        OutboxItem[] items = [.. outbox?.Waiting ?? []];
        var value = getValue() with { Write = StateTag.NewId(), Sent = items.LastOrDefault()?.Id };
        try
        {
            await ChangeAsync(key, state, value.Write, version => key.WriteAsync(value, version, items));
        }
        catch (CsmrException cause) when (cause is CsmrRefusedException or CsmrInvalidCallException)
        {
            throw GiveUp(key, value, items, cause);
        }

        state.RecordExists = value.HasState;
        outbox?.Forget(value.Sent);
    }

    /// <summary>Deactivates the grain, because each later write would be refused too. Its next call begins with the stored state.</summary>
    private OrleansException GiveUp(StateKey key, StoredState value, OutboxItem[] items, CsmrException cause)
    {
        var jobs = items.Count(static item => item.Queue is not null);
        var outbox = items.Length == 0 ? "" : $" with {items.Length - jobs} entries and {jobs} jobs, including those of writes that failed";
        var advice = cause.Status == CallStatus.TooLarge ? " Make the state smaller, or raise --body-kib and valueBytesMax." : "";
        var message = $"The cluster has refused the state '{key.Text}' of {value.GetSize()} bytes{outbox}. "
            + $"The grain loses its changes. {cause.Code}: {cause.Message}{advice}";
        if (contexts.GrainContext is { } grain && grain.GrainId == key.Grain)
        {
            grain.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, message), CancellationToken.None);
        }

        return new OrleansException(message);
    }

    private T Create<T>() => activators.GetActivator<T>().Create();
}
