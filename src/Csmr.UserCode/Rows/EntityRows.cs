using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Csmr.Machines.Messages;
using Csmr.Machines.Rows;
using Csmr.States;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.UserCode.Migrations;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Rows;

/// <summary>
/// Makes states of imported rows. A gateway reads each row with the class and writes it again, so replicas store bytes that a method could
/// have left, and run no code for it. Thread-safe.
/// </summary>
internal sealed class EntityRows(EntityType type)
{
    private readonly RowShapes _shapes = new(type);

    /// <summary>The members of the class, then the parameters of its migrations, and then its removed members.</summary>
    public RowColumn[] Columns => field ??=
    [
        .. from member in _shapes.Of(type.Class).Members
           select Describe(member.Key, member.Value, before: null),
        .. from migration in type.Migrations.All
           from one in migration.Parameters
           where one.Member is not null
           select Describe(one.Member, new RowPlace(one.Parameter.ParameterType, null), migration.Number) with { IsNullable = false },
        .. from name in _shapes.Of(type.Class).Removed
           select new RowColumn(name, "json", IsNullable: true, Before: null, RowColumn.Removed),
    ];

    /// <summary>Equal in two builds if each can read the states of the other one.</summary>
    public Value Stamp { get; } = Value.Of(Convert.ToHexStringLower(
        SHA256.HashData([.. type.MemberHashes, .. Encoding.UTF8.GetBytes(DescribeMarks(type))]), 0, 8));

    public ImportGates Gates { get; } = new(type);

    /// <inheritdoc cref="IRowStore.TryMakeUpdate"/>
    public string? TryMakeUpdate(Row row, bool replaces, out Invocation? update)
    {
        update = null;
        row = row with { Json = StateMarks.Remove(row.Json.Span).ToArray() };
        if (TryMakeState(row, out var state) is { } flaw)
        {
            return flaw;
        }

        var notes = state.Notes.IsEmpty ? Value.Null : Value.OfJson(state.Notes.ToArray());
        update = new Invocation(
            StateOperations.Import, [Value.Of(row.Key), Value.OfJson(state.Json.ToArray()), Stamp, Value.Of(replaces), notes]);
        return null;
    }

    /// <summary>Executes <see cref="StateOperations.Import"/>. A replaced entity keeps its later calls.</summary>
    public Outcome Store(EntityStore store, Invocation update, in ApplyContext entry)
    {
        if (update["stamp"] != Stamp)
        {
            return NamedCalls.Refuse(type.Definition.Name);
        }

        var key = update[0].AsString();
        var state = new EntityBytes(update["state"].AsJson(), update["notes"].IsNull ? default : update["notes"].AsJson());
        var change = new EntityChange(state, IsDeleted: false, store.LaterCalls.Find(key), []);
        if (!update["replaces"].AsBool() && store.Find(key) is not null)
        {
            return Outcome.Done(Value.Of(false));
        }

        if (entry.MustNotGrow && store.WouldGrow(key, change))
        {
            return Outbox.NoRoom;
        }

        store.IsStrict = store.RefusesLosses;
        store.Store(key, change, entry.TimeMs);
        return Outcome.Done(Value.Of(true));
    }

    private static string DescribeMarks(EntityType type) =>
        FormattableString.Invariant(
            $"{type.Migrations.Last} {string.Join(' ', type.Queries.Computed.Select(static one => one.StoredName))}");

    private static RowColumn Describe(string name, RowPlace place, int? before)
    {
        var kind = place.Converted is null ? FindKind(place.Declared) : "json";
        return new RowColumn(name, kind, place.IsNullable, before, DeclaredTypes.Plain(place.Declared).Name);
    }

    private static string FindKind(Type declared)
    {
        var type = DeclaredTypes.Plain(declared);
        return Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum || type == typeof(Guid) || type == typeof(TimeSpan) || type == typeof(TimeOnly) => "text",
            _ when type == typeof(DateTimeOffset) || type == typeof(DateTime) => "time",
            _ when type == typeof(DateOnly) => "date",
            TypeCode.String or TypeCode.Char => "text",
            TypeCode.Boolean => "bool",
            >= TypeCode.SByte and <= TypeCode.UInt64 => "integer",
            TypeCode.Single or TypeCode.Double or TypeCode.Decimal => "number",
            _ => type == typeof(byte[]) || type == typeof(Uri) || type == typeof(Version) ? "text" : "json",
        };
    }

    private string? TryMakeState(Row row, out EntityBytes state)
    {
        state = default;

        // A converter gives the whole class its form. And the class knows nothing of a later build, so the migration refuses such a row.
        if (type.Exact.Types.Of(type.Class).Json.Kind != JsonTypeInfoKind.Object || row.Migration > type.Migrations.Last)
        {
            return TryRun(row, row.Json.ToArray(), out state);
        }

        if (row.Json.Span is not [(byte)'{', ..] || row.TtlSeconds is not null)
        {
            return "The value must be an object with the members of the class, and an entity has no 'ttlSeconds'.";
        }

        if (Gates.Find(row) is { } misfit)
        {
            return misfit;
        }

        if (RowWalk.TryWrite(type, _shapes, row, probes: false, out var json) is { } flaw)
        {
            return flaw;
        }

        if (TryRun(row, json, out state) is not { } failure)
        {
            return null;
        }

        return RowWalk.TryWrite(type, _shapes, row, probes: true, out var probed)
            ?? (probed.AsSpan().SequenceEqual(json) ? failure : TryRun(row, probed, out state));
    }

    /// <summary>Reads a state with the class, migrates it and writes it. Returns null, or why that has failed.</summary>
    private string? TryRun(Row row, byte[] json, out EntityBytes state)
    {
        state = default;
        var passed = row.Migration ?? type.Migrations.Last;
        var stored = new EntityBytes(passed > 0 && json is [(byte)'{', ..] ? StateMarks.Add(json, passed) : json, row.Notes);
        var run = new MigrationRun(type, row.Key, stored, isStrict: true, Levels.Newest);
        try
        {
            var failure = run.Compute(steps: null) ?? type.RefuseSize(row.Key, null, run.Result, []);
            state = run.Result;
            return failure?.Message;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return $"The class throws {cause.GetType().Name}: {cause.Message}";
        }
    }
}
