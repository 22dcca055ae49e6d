using System.Reflection;

namespace Csmr.Comparing;

/// <summary>Sets the members that the serializer writes but would not read, because they have no public setter.</summary>
internal static class HiddenSetters
{
    /// <summary>Returns null for a member that is computed.</summary>
    public static Action<object, object?>? Find(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => field.SetValue,
        PropertyInfo { SetMethod: { } setter } => (owner, value) =>
            setter.Invoke(owner, BindingFlags.DoNotWrapExceptions, null, [value], null),
        PropertyInfo property when TypeFields.FindAutomatic(property) is { } field => field.SetValue,
        _ => null,
    };
}
