using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Machines.Messages;
using Csmr.Machines.Rows;
using Csmr.States;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Rows;

/// <summary>
/// Makes rows of the items of a checkpoint, without the class. G14: the first row gets the description of that class. A later row gets
/// another one if it has a new leftover, or if its partition has another build during a rollout.
/// </summary>
internal sealed class ExportedRows
{
    private ClassDescription? _description;
    private HashSet<string> _names = [];
    private string? _described;
    private string? _written;

    /// <summary>Makes rows of the states among some items.</summary>
    public static IEnumerable<Row> ReadStates(IEnumerable<StateItem> items)
    {
        foreach (var item in items.Where(static item => item.Key is not null && !OutboxCodec.IsMessage(item)))
        {
            var (json, notes) = EntityStore.ReadItem(item.Body);
            yield return new Row(item.Key!, StateMarks.Remove(json.Span).ToArray())
            {
                Migration = StateMarks.ReadMigration(json.Span),
                Notes = notes,
            };
        }
    }

    /// <inheritdoc cref="RowReader"/>
    public IEnumerable<Row> Read(IEnumerable<StateItem> items)
    {
        foreach (var row in ReadStates(items.Select(NoteDescription)))
        {
            NoteLeftovers(row);
            yield return _described == _written ? row : row with { Class = _described };
            _written = _described;
        }
    }

    private StateItem NoteDescription(StateItem item)
    {
        if (DescribedItem.TakeDescription(ref item) is { IsEmpty: false } description)
        {
            Use(ClassDescription.Read(description.Span).ForRows() with { Leftovers = _description?.Leftovers });
        }

        return item;
    }

    private void NoteLeftovers(Row row)
    {
        if (_description is not { State.Kind: JsonTypeInfoKind.Object })
        {
            return;
        }

        List<string>? found = null;
        var state = new Utf8JsonReader(row.Json.Span, new JsonReaderOptions { MaxDepth = int.MaxValue });
        state.Read();
        while (state.Read() && state.TokenType == JsonTokenType.PropertyName)
        {
            if (state.GetString()! is var name && !_names.Contains(name))
            {
                (found ??= []).Add(name);
            }

            state.Skip();
        }

        if (found is not null)
        {
            Use(_description with { Leftovers = [.. _description.Leftovers ?? [], .. found] });
        }
    }

    private void Use(ClassDescription description)
    {
        _description = description;
        _names = description.ListStoredNames();
        _described = PackedDescription.Pack(description.Write());
    }
}
