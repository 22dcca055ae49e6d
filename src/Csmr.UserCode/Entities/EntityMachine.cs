using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Csmr.Changes;
using Csmr.Composition.Methods;
using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Machines.Messages;
using Csmr.Services;
using Csmr.States;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Indexes;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.Operations;
using Csmr.UserCode.Shapes;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>
/// Runs the entities of one type. Each call reads its object from the stored JSON, calls the method, and stores the JSON if it differs.
/// No object lives between two calls, so a replica that has restored a snapshot acts like one that has not.
/// </summary>
internal sealed class EntityMachine(EntityType type, MachineSettings settings)
    : IDivisibleStateMachine, ITimedStateMachine, IFollowableStore, IHeirStateMachine, IParallelStateMachine,
        IIndexedStateMachine, ILeveledStateMachine, IMessageSender, IMessageReceiver, IMethodRunner, IMigratingMachine,
        IStoredStateMachine, ISizedStateMachine, INumberingStateMachine, IEntityKeeper
{
    // A later call that throws is tried again after 1, 2, 4 … seconds, and then each 68 minutes. A new build may mend it.
    private const int RetryDoublingsMax = 12;

    // One that lacks room is tried each minute, so that it runs soon when there is some.
    private const int RoomDoublingsMax = 6;

    private EntityStore _store = new();
    private StoreQueries? _queries;

    // The methods that were prepared in vain, because they use random numbers. No answer depends on it.
    private ImmutableHashSet<EntityMethod> _withRandom = [];

    public string ReadOperation => type.Queries.ReadOperation;

    public List<Change>? Changes
    {
        get => _store.States.Changes;
        set => _store.States.Changes = value;
    }

    public long DueAtMs => Queries.Migration is { IsDue: true } ? 0 : _store.LaterCalls.Rows.FirstAtMs;

    public MigrationFigures? Migration => Queries.Migration is { Left: > 0 } progress ? progress.Figures : null;

    public Outbox Outbox => _store.Outbox;

    public long FailingCalls => _store.LaterCalls.FailingCount;

    public bool HasEverStored => _store.States.Revision > 0;

    public MachineDefinition Methods => type.Joined.Steps;

    public long ChangedBytes => _store.ChangedBytes + Queries.ChangedBytes;

    public long RowBytes => _store.RowBytes;

    public long WrittenBytes => _store.WrittenBytes;

    public long DataBytes => _store.DataBytes;

    public long LargestRowBytes => _store.States.LargestRowBytes;

    public EntryBudget Budget { get; set; } = new();

    public OperationSteps Steps => new(type, settings, _store);

    private StoreQueries Queries => _queries ??= type.Queries.Over(_store.States);

    /// <summary>Makes a machine without entities.</summary>
    public static EntityMachine Create(EntityType type, MachineSettings settings)
    {
        var machine = new EntityMachine(type, settings);
        machine.Use(machine._store, derived: null);
        return machine;
    }

    public Outcome Apply(Invocation invocation, in ApplyContext context)
    {
        if (OperationSteps.Has(invocation.Operation))
        {
            return Steps.Apply(invocation, context);
        }

        var name = invocation.Operation.Name;
        if (type.FindOperation(name, context.Level) is { } method)
        {
            return Compute(method, invocation, context).Commit();
        }

        if (name == StateOperations.ListLaterCalls.Name)
        {
            return Outcome.Done(_store.LaterCalls.Describe(invocation[0].AsString()));
        }

        if (name == StateOperations.RunLaterCall.Name)
        {
            return RunLaterCall(invocation[0].AsString(), invocation[1].AsLong(), context);
        }

        if (name == StateOperations.Migrate.Name)
        {
            return new MigrationStep(type, _store, Queries.Migration, Budget).Apply(invocation[0].AsString(), context);
        }

        if (name == StateOperations.Import.Name)
        {
            return type.Rows.Store(_store, invocation, context);
        }

        if (name == StateOperations.Delete.Name)
        {
            return Outcome.Done(Value.Of(_store.Delete(invocation[0].AsString(), context.TimeMs)));
        }

        return Queries.Apply(invocation, context);
    }

    public Outcome Run(Invocation step, Value home, in ApplyContext agreed, in ApplyContext own, out Value homeChange) =>
        Steps.RunWithoutStore(step, TakenEntity.Read(home), agreed, own, out homeChange);

    public Outcome RunLocally(Invocation step, ReadOnlySpan<LocalEntity> entities, in ApplyContext entry, out IMethodChanges? changes) =>
        Steps.RunLocally(step, entities, entry, out changes);

    public IPreparedCall? Prepare(Invocation invocation, in ApplyContext context)
    {
        if (type.FindOperation(invocation.Operation.Name, context.Level) is not { } method || _withRandom.Contains(method))
        {
            return null;
        }

        // The seed of random numbers depends on all earlier writes, which are not made yet.
        var computed = Compute(method, invocation, context);
        if (computed is ComputedCall { Call.HasRandom: true } or FailedCall { HasRandom: true })
        {
            ImmutableInterlocked.Update(ref _withRandom, static (known, method) => known.Add(method), method);
            return null;
        }

        return computed;
    }

    public MessageFailure? Receive(Message message, in ApplyContext context)
    {
        if (type.FindMethod(message.Method, context.Level) is not { IsRead: false } method)
        {
            return Misfit("It has no such update.");
        }

        var key = message.To.Key;
        var run = CreateRun(method, key, _store.LaterCalls.Find(key), CallArguments.Of(message, context.Level), context, message.SentAtMs);
        var outcome = RunWithinBudget(run, context);
        if (run.Misfit is { } flaw)
        {
            return Misfit(flaw);
        }

        return outcome.IsDone ? null : MessageFailure.Of(outcome, Outbox.IsNoRoom(outcome) || MigrationRun.HasFailed(outcome));

        // The sender's group may have gone over to a new build first.
        MessageFailure Misfit(string reason) =>
            new($"The receiver's build cannot run {type.Class.Name}.{message.Method}. {reason}", IsTemporary: true);
    }

    public bool IsBudgetUsed(in ApplyContext context) => Budget.IsUsed(context);

    public Footprint FootprintOf(Invocation invocation) =>
        invocation.Operation.KeyParameters.Count == 0 ? Queries.FootprintOf(invocation)
        : invocation.Operation.Access == OperationAccess.Read ? Footprint.Read(invocation[0].AsString())
        : Footprint.Write(invocation[0].AsString());

    public bool IsBuilding(string operation) => Queries.IsBuilding(operation);

    public string? FindObstacle(string operation) => Queries.FindObstacle(operation);

    public IndexMark MarkIndexes() => Queries.Mark();

    public bool HasKeptAnswer(Invocation query, IndexMark since) => Queries.HasKeptAnswer(query, since);

    public IEnumerable<Invocation> FindDue(long nowMs) => _store.LaterCalls.FindDue(nowMs)
        .Select(static due => new Invocation(StateOperations.RunLaterCall, [Value.Of(due.Key), Value.Of(due.Id)]))
        .Concat((Queries.Migration?.FindDue() ?? []).Select(static key => new Invocation(StateOperations.Migrate, [Value.Of(key)])));

    public void Snapshot(IBufferWriter<byte> output) => _store.Write(output);

    public IStateView Capture() => new StateView<EntityStore>(_store.Copy(), static (store, output) => store.Write(output));

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader)
    {
        var derived = reader.IsHead() ? DerivedMaps.Read(ref reader) : null;
        Use(EntityStore.Read(ref reader, _store.StoresWork), derived);
    }

    public void NoteLevel(int level) => _store.StoresWork |= level >= Levels.StoresWork;

    public IStateView CaptureHead()
    {
        _store.Freeze();
        return new StateView<(DerivedMaps Derived, EntityStore Store)>((Queries.Freeze(), _store.Copy()), static (head, output) =>
        {
            head.Derived.Write(output);
            head.Store.Write(output);
        });
    }

    public void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into) => _store.ListColdRows(key, into);

    public IEnumerable<StateItem> CaptureItems() => _store.Copy().ListWithMessages("", null);

    public IEnumerable<StateItem> CaptureDescribedItems() =>
        CaptureItems().Select(item => item.Key is null ? DescribedItem.Make(item, type.DescriptionBytes) : item);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => _store.ListWithMessages(from, to);

    public void Take(StateItem item)
    {
        if (!Outbox.TryTake(item))
        {
            _store.Take(item);
        }
    }

    // A new cluster has a still lower level in its first moments. It may be restored then.
    public void Take(StateItem item, int level)
    {
        if (level >= Levels.DescribesClasses)
        {
            DescribedItem.TakeDescription(ref item);
        }

        if (level == Replay.NamesBuilds)
        {
            _store.Take(item, knowsNotes: false);
        }
        else
        {
            Take(item);
        }
    }

    public void Forget(string key)
    {
        _store.Forget(key);
        Outbox.RemoveAfter(key, 0);
    }

    public void SkipNumbers(long last) => _store.States.SkipNumbers(last);

    public void Succeed(IStateMachine former)
    {
        var machine = (EntityMachine)former;
        machine._queries?.StopBuilding();
        _store.Succeed(machine._store);
    }

    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context) =>
        ReferenceEquals(invocation.Operation, EntitySteps.Take) ? default : _store.Save(invocation[0].AsString(), context.Level);

    public void PutBack(ReadOnlyMemory<byte> saved) => _store.PutBack(saved);

    public IFollowableStore Copy() => new EntityMachine(type, settings) { _store = _store.Copy() };

    public IEnumerable<Change> ReadFrom(string key) => _store.States.ReadFrom(key);

    public bool TryInherit(IStateMachine former)
    {
        if (former is IEntityKeeper keeper)
        {
            Use(keeper.HandOver(), (former as EntityMachine)?._queries?.Copy());
        }

        return former is IEntityKeeper;
    }

    public EntityStore HandOver()
    {
        _queries?.StopBuilding();
        return _store.Copy();
    }

    public string? FindRename(IStateMachineType next) => ReadFrom("").Any() ? (next as EntityType)?.FindRename(type) : null;

    // A class without migrations counts nothing, so its first entity stands for all. That is migrated only after a restore or a move.
    public string? FindLostMigration(IStateMachineType next) => (next as EntityType)?.FindLostMigration(
        Queries.Migration?.Passed ?? ReadFrom("").Take(1).Select(static state => StateMarks.ReadMigration(state.Value.Span)));

    private void Use(EntityStore store, DerivedMaps? derived)
    {
        _store = store;
        _queries = type.Queries.Over(store.States, derived);
    }

    // A refusal makes a later call a dead message. After a defect or a full outbox it stays, because nobody else would repeat it.
    private Outcome RunLaterCall(string key, long id, in ApplyContext context)
    {
        var all = _store.LaterCalls.Find(key);
        if (all is not [var due, .. var others] || due.Id != id || due.AtMs > context.TimeMs)
        {
            return Outcome.Done(Value.Of(false));
        }

        if (Budget.IsUsed(context))
        {
            return DueWork.Deferred;
        }

        _store.LaterCalls.Set(key, [due.Postpone(context.TimeMs, RetryDoublingsMax), .. others]);
        var method = type.FindMethod(due.Method, context.Level) ?? throw Defect("this build has no such method");
        var run = CreateRun(method, key, others, CallArguments.Of(due), context);
        var outcome = RunWithinBudget(run, context);
        if (run.Misfit is not null || outcome.Kind == OutcomeKind.Fault)
        {
            throw Defect(run.Misfit ?? outcome.Message);
        }

        var isRefused = !outcome.IsDone && !Outbox.IsNoRoom(outcome);
        if (isRefused ? context.Level < Levels.KeepsFailedWork || _store.TryKeepRefused(key, due, outcome, context) : method.IsRead)
        {
            _store.LaterCalls.Set(key, others);
        }
        else if (!outcome.IsDone && context.Level >= Replay.ForbidsGrowth)
        {
            _store.LaterCalls.Set(key, [due.Postpone(context.TimeMs, RoomDoublingsMax), .. others]);
        }

        return Outcome.Done(Value.Of(true));

        InvalidOperationException Defect(string reason) => new($"The later call of {type.Class.Name}.{due.Method} failed: {reason}");
    }

    private IPreparedCall Compute(EntityMethod method, Invocation invocation, in ApplyContext context)
    {
        var key = invocation[0].AsString();
        return CreateRun(method, key, _store.LaterCalls.Find(key), CallArguments.Of(invocation), context).Compute();
    }

    private Outcome RunWithinBudget(MethodRun run, in ApplyContext context)
    {
        var steps = new StrongBox<long>();
        IPreparedCall computed;
        try
        {
            computed = run.Compute(steps);
        }
        finally
        {
            Budget.Spend(context, steps.Value);
        }

        return computed.Commit();
    }

    private MethodRun CreateRun(
        EntityMethod method, string key, LaterCall[] laterCalls, CallArguments given, ApplyContext context, long? sentAtMs = null)
    {
        return new MethodRun(type, _store, method, key, Begin, given, context.Level) { IsStep = context.Parts > 0 };

        EntityCall Begin(EntityBytes? stored) => new(type, settings, key, context, _store.States.Revision)
        {
            Stored = stored,
            IsRead = method.IsRead,
            LaterCalls = laterCalls,
            IsStrict = context.Level >= Replay.ExactValues && _store.RefusesLossesAt(context.Level),
            ReceivedSentAtMs = sentAtMs,
        };
    }
}
