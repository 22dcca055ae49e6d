using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.Comparing;
using Microsoft.Extensions.Options;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Orleans.Serialization;
using Orleans.Storage;

namespace Csmr.Providers;

/// <summary>
/// Orleans' JSON without its losses. Orleans leaves 0, false and null out, so they come back as their initializers. It adds stored items
/// to those of an initializer, and drops members that are not public. Both serializers read what the other one has written.
/// </summary>
internal sealed class WholeStateJson : DefaultContractResolver
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Makes a serializer with the silo's converters and its other settings.</summary>
    public static IGrainStorageSerializer CreateSerializer(JsonSerializerSettings ofSilo)
    {
        var settings = new JsonSerializerSettings(ofSilo)
        {
            DefaultValueHandling = DefaultValueHandling.Include,
            NullValueHandling = NullValueHandling.Include,
            ContractResolver = new WholeStateJson(),
        };
        var options = Options.Create(new OrleansJsonSerializerOptions { JsonSerializerSettings = settings });
        return new JsonGrainStorageSerializer(new OrleansJsonSerializer(options));
    }

    protected override List<MemberInfo> GetSerializableMembers(Type objectType)
    {
        var members = base.GetSerializableMembers(objectType);
        for (var type = objectType; type is not null && type != typeof(StateWithOutbox); type = type.BaseType)
        {
            members.AddRange(type.GetMembers(Own).Where(member =>
                member.IsDefined(typeof(IdAttribute)) && !members.Exists(known => known.Name == member.Name)).ToArray());
        }

        return members;
    }

    protected override JsonProperty CreateProperty(MemberInfo member, MemberSerialization memberSerialization)
    {
        var property = base.CreateProperty(member, memberSerialization);
        if (!member.IsDefined(typeof(IdAttribute)))
        {
            return property;
        }

        property.Readable = true;
        if (!property.Writable && (member as FieldInfo ?? StateComparison.FindField((PropertyInfo)member)) is { } field)
        {
            property.Writable = true;
            property.ValueProvider = new ReflectionValueProvider(field);
        }

        return property;
    }

    protected override JsonObjectContract CreateObjectContract(Type objectType)
    {
        var contract = base.CreateObjectContract(objectType);
        LeaveEmptyMembersOut(contract);
        var held = contract.Properties.Where(static one => one is { Readable: true, Writable: true, Ignored: false }
            && one.PropertyType is { IsValueType: false } type && type != typeof(string)).ToArray();
        if (held.Length > 0 && contract.DefaultCreator is { } create)
        {
            var shared = new Lazy<JsonProperty[]>(() => FindShared(held, create), LazyThreadSafetyMode.PublicationOnly);
            contract.OnDeserializingCallbacks.Add((owner, _) => Array.ForEach(shared.Value, property => Detach(property, owner)));
        }

        return contract;
    }

    // The reader fills the collection that an initializer has made. So it keeps its comparer, but it must lose its items.
    protected override JsonArrayContract CreateArrayContract(Type objectType) => WithClearing(base.CreateArrayContract(objectType));

    protected override JsonDictionaryContract CreateDictionaryContract(Type objectType) =>
        WithClearing(base.CreateDictionaryContract(objectType));

    private static T WithClearing<T>(T contract)
        where T : JsonContract
    {
        contract.OnDeserializingCallbacks.Add(static (collection, _) =>
        {
            if (collection is IEnumerable items && items.Cast<object>().Any())
            {
                collection.GetType().GetMethod(nameof(IList.Clear), Type.EmptyTypes)?.Invoke(collection, null);
            }
        });
        return contract;
    }

    /// <summary>
    /// Some converters cannot read null or an empty struct, such as that of <see cref="GrainId"/>. So such a value is written only if the
    /// initializer gives another one.
    /// </summary>
    private static void LeaveEmptyMembersOut(JsonObjectContract contract)
    {
        var first = new Lazy<object?>(() => contract.DefaultCreator?.Invoke(), LazyThreadSafetyMode.PublicationOnly);
        foreach (var property in contract.Properties.Where(static one => one is { Readable: true, Ignored: false, ShouldSerialize: null }))
        {
            var type = property.PropertyType!;
            if (Type.GetTypeCode(type) == TypeCode.Object || property.Converter is not null)
            {
                var mayBeNull = !type.IsValueType || Nullable.GetUnderlyingType(type) is not null;
                var empty = mayBeNull ? null : RuntimeHelpers.GetUninitializedObject(type);
                bool IsEmpty(object? owner) => owner is null || Equals(empty, property.ValueProvider!.GetValue(owner));
                property.ShouldSerialize = owner => !IsEmpty(owner) || !IsEmpty(first.Value);
            }
        }
    }

    /// <summary>Finds the members whose initializers give a static object, or the object of an earlier member.</summary>
    private static JsonProperty[] FindShared(JsonProperty[] properties, Func<object> create)
    {
        var (one, other) = (create(), create());
        var seen = properties.Select(property => property.ValueProvider!.GetValue(other)).ToHashSet(ReferenceEqualityComparer.Instance);
        return Array.FindAll(properties, property => property.ValueProvider!.GetValue(one) is { } value && !seen.Add(value));
    }

    /// <summary>Gives a member a copy, because the reader would fill the shared object.</summary>
    private static void Detach(JsonProperty property, object owner)
    {
        if (property.ValueProvider!.GetValue(owner) is { } value && TryCopy(value) is { } copy)
        {
            property.ValueProvider.SetValue(owner, copy);
        }
    }

    // The collections of .NET have a constructor that takes items, and one that takes a comparer too.
    private static object? TryCopy(object value)
    {
        if (value is not IEnumerable)
        {
            return typeof(object).GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.Invoke(value, null);
        }

        object[] arguments = CollectionClass.FindComparer(value) is { } comparer ? [value, comparer] : [value];
        return Array.Find(value.GetType().GetConstructors(), constructor => constructor.GetParameters() is var parameters
            && parameters.Length == arguments.Length
            && parameters.Zip(arguments).All(static pair => pair.First.ParameterType.IsInstanceOfType(pair.Second)))?.Invoke(arguments);
    }
}
