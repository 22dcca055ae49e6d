using System.Collections;
using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Csmr.EntityFrameworkCore;

/// <summary>
/// Copies a row with its owned and complex objects, before Entity Framework gets it. Entity Framework lets an owned object have one owner,
/// and writes keys into it. But the user's function may give the same object to many rows, and a row may be tried several times.
/// The copy also has its times in UTC if their column has no offset, because PostgreSQL's driver refuses all others.
/// </summary>
internal sealed class RowCopy(DbContext db)
{
    private static readonly Func<object, object> Clone = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    private readonly bool _needsUtc = SqlStatement.IsPostgreSql(db);

    public object Make(object row) => Copy(row, db.Model.FindRuntimeEntityType(row.GetType())!);

    private static object? Get(IPropertyBase member, object owner) => member.GetMemberInfo(forMaterialization: false, forSet: false) switch
    {
        FieldInfo field => field.GetValue(owner),
        var property => ((PropertyInfo)property).GetValue(owner, member.IsIndexerProperty() ? [member.Name] : null),
    };

    private static void Set(IPropertyBase member, object owner, object value)
    {
        var target = member.GetMemberInfo(forMaterialization: true, forSet: true);
        if (target is FieldInfo field)
        {
            field.SetValue(owner, value);
        }
        else
        {
            ((PropertyInfo)target).SetValue(owner, value, member.IsIndexerProperty() ? [member.Name] : null);
        }
    }

    private static bool IsInstant(IProperty property) =>
        !property.IsShadowProperty()
        && property.GetRelationalTypeMapping() is { Converter: null } mapping
        && mapping.StoreType.StartsWith("timestamp", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns null if the value has no time with an offset.</summary>
    private static object? ToUtc(object? value) => value switch
    {
        DateTimeOffset time => time.ToUniversalTime(),
        DateTimeOffset[] times => Array.ConvertAll(times, static time => time.ToUniversalTime()),
        DateTimeOffset?[] times => Array.ConvertAll(times, static time => time?.ToUniversalTime()),
        IEnumerable<DateTimeOffset> times => times.Select(static time => time.ToUniversalTime()).ToList(),
        IEnumerable<DateTimeOffset?> times => times.Select(static time => time?.ToUniversalTime()).ToList(),
        _ => null,
    };

    private object Copy(object original, ITypeBase type)
    {
        var copy = original is Dictionary<string, object> bag ? new Dictionary<string, object>(bag, bag.Comparer) : Clone(original);
        if (_needsUtc && !type.IsMappedToJson())
        {
            ConvertTimes(copy, type);
        }

        foreach (var navigation in (type as IEntityType)?.GetNavigations() ?? [])
        {
            if (navigation is { ForeignKey.IsOwnership: true, IsOnDependent: false } && Get(navigation, copy) is { } owned)
            {
                CopyOwned(copy, navigation, owned);
            }
        }

        return copy;
    }

    private void ConvertTimes(object copy, ITypeBase type)
    {
        foreach (var property in type.GetProperties().Where(IsInstant))
        {
            if (ToUtc(Get(property, copy)) is { } utc && property.ClrType.IsInstanceOfType(utc))
            {
                Set(property, copy, utc);
            }
        }

        foreach (var complex in type.GetComplexProperties().Where(static one => !one.ComplexType.IsMappedToJson()))
        {
            if (Get(complex, copy) is { } value)
            {
                Set(complex, copy, Copy(value, complex.ComplexType));
            }
        }
    }

    private void CopyOwned(object owner, INavigation navigation, object owned)
    {
        if (navigation.GetCollectionAccessor() is not { } accessor)
        {
            Set(navigation, owner, CopyOne(owned));
            return;
        }

        var collection = accessor.Create();
        foreach (var item in (IEnumerable)owned)
        {
            accessor.AddStandalone(collection, CopyOne(item ?? throw new InvalidOperationException($"{navigation.Name} has a null.")));
        }

        Set(navigation, owner, collection);

        object CopyOne(object original)
        {
            var copy = Copy(original, navigation.TargetEntityType);
            if (navigation.Inverse is { } inverse && !inverse.IsShadowProperty())
            {
                Set(inverse, copy, owner);
            }

            return copy;
        }
    }
}
