using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.States;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.States;

/// <summary>The fields of an object and of its stored parts. They are put back in place, so each part stays the same object.</summary>
internal sealed class SavedFields
{
    private readonly HashSet<object> _parts = new(ReferenceEqualityComparer.Instance);
    private readonly List<(object Owner, FieldInfo Field, object? Value)> _fields = [];
    private readonly List<(Array Owner, Array Items)> _arrays = [];

    public SavedFields(object root)
    {
        var open = new Queue<object?>([root]);
        while (open.TryDequeue(out var part))
        {
            if (part is not null && HoldsState(part.GetType()) && (part.GetType().IsValueType || _parts.Add(part)))
            {
                Array.ForEach(part is Array items ? SaveItems(items) : SaveFields(part), open.Enqueue);
            }
        }
    }

    public bool Has(object part) => _parts.Contains(part);

    public void PutBack()
    {
        _fields.ForEach(static saved => saved.Field.SetValue(saved.Owner, saved.Value));
        _arrays.ForEach(static saved => Array.Copy(saved.Items, saved.Owner, saved.Items.Length));
    }

    // Other objects of .NET, such as a Uri, only fill their caches. The server may use them at the same time.
    private static bool HoldsState(Type type) => !type.IsPrimitive && !type.IsAssignableTo(typeof(Delegate))
        && (type.IsValueType || !Libraries.IsOfDotNet(type.Assembly) || ChangingMembers.CanChange(type)
            || type.IsAssignableTo(typeof(ITuple)) || type.Namespace is "System.Collections.Generic" or "System.Collections.Immutable");

    private object?[] SaveItems(Array items)
    {
        _arrays.Add((items, (Array)items.Clone()));
        return items.GetType().GetElementType()!.IsPrimitive ? [] : [.. items.Cast<object?>()];
    }

    private object?[] SaveFields(object owner)
    {
        var all = StoredField.ListAll(owner.GetType()).ToArray();

        // A struct is put back with the field or the array that holds it.
        if (!owner.GetType().IsValueType)
        {
            _fields.AddRange(all.Select(one => (owner, one.Field, one.Field.GetValue(owner))));
        }

        var followed = all.Where(static one => one.IsStored || Libraries.IsOfDotNet(one.Field.Module.Assembly));
        return [.. followed.Select(one => one.Field.GetValue(owner))];
    }
}
