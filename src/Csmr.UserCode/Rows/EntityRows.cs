using System.Reflection;
using System.Security.Cryptography;
using System.Text;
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
    /// <summary>The members of the class, and then the parameters of its migrations.</summary>
    public RowColumn[] Columns { get; } =
    [
        .. from member in type.Exact.Types.Of(type.Class).Members
           let isNullable = new NullabilityInfoContext().Create(member.Field).ReadState != NullabilityState.NotNull
           select new RowColumn(member.Name, member.HasConverter ? "json" : FindKind(member.Field.FieldType), isNullable, null),
        .. from migration in type.Migrations.All
           from one in migration.Parameters
           where one.Member is not null
           select new RowColumn(one.Member, FindKind(one.Parameter.ParameterType), IsNullable: false, migration.Number),
    ];

    /// <summary>Equal in two builds if each can read the states of the other one.</summary>
    public Value Stamp { get; } = Value.Of(Convert.ToHexStringLower(
        SHA256.HashData([.. type.MemberHashes, .. Encoding.UTF8.GetBytes(DescribeMarks(type))]), 0, 8));

    /// <summary>It needs no class, so it also reads a checkpoint without a server.</summary>
    public static IEnumerable<Row> Read(IEnumerable<StateItem> items)
    {
        var store = new EntityStore { States = { Revision = long.MaxValue } };
        foreach (var item in items.Where(static item => item.Key is not null && !OutboxCodec.IsMessage(item)))
        {
            store.Take(item);
            var (json, notes) = store.Find(item.Key!)!.Value;
            store.Forget(item.Key!);
            yield return new Row(item.Key!, StateMarks.Remove(json.Span).ToArray())
            {
                Migration = StateMarks.ReadMigration(json.Span),
                Notes = notes,
            };
        }
    }

    /// <inheritdoc cref="IRowStore.TryMakeUpdate"/>
    public string? TryMakeUpdate(Row row, bool replaces, out Invocation? update)
    {
        update = null;
        var passed = row.Migration ?? type.Migrations.Last;
        var json = StateMarks.Remove(row.Json.Span).ToArray();
        var stored = new EntityBytes(passed > 0 && json is [(byte)'{', ..] ? StateMarks.Add(json, passed) : json, row.Notes);
        var run = new MigrationRun(type, row.Key, stored, isStrict: true, Levels.Newest);
        try
        {
            var flaw = RowRules.FindFlaw(type, row, passed)
                ?? (run.Compute(steps: null) ?? type.RefuseSize(row.Key, null, run.Result, []))?.Message;
            if (flaw is not null)
            {
                return flaw;
            }
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return $"The class throws {cause.GetType().Name}: {cause.Message}";
        }

        var notes = run.Result.Notes.IsEmpty ? Value.Null : Value.OfJson(run.Result.Notes.ToArray());
        update = new Invocation(
            StateOperations.Import, [Value.Of(row.Key), Value.OfJson(run.Result.Json.ToArray()), Stamp, Value.Of(replaces), notes]);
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
}
