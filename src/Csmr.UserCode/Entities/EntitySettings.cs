using System.ComponentModel;
using System.Reflection;
using System.Text.Json;

namespace Csmr.UserCode.Entities;

/// <summary>The class with the settings of an entity. Each property with a setter is a setting of the manifest.</summary>
internal sealed class EntitySettings
{
    private readonly Type? _class;
    private readonly List<PropertyInfo> _properties = [];

    public EntitySettings(Type? settings, XmlComments comments, List<string> flaws)
    {
        _class = settings;
        if (settings is not null && settings.GetConstructor(Type.EmptyTypes) is null)
        {
            flaws.Add($"Its settings {settings.Name} need a public constructor without parameters.");
            return;
        }

        var defaults = settings is null ? null : Activator.CreateInstance(settings);
        foreach (var property in settings?.GetProperties().Where(static property => property is { CanRead: true, CanWrite: true }) ?? [])
        {
            var (type, value) = property.GetValue(defaults) switch
            {
                bool truth => (ValueType.Bool, Value.Of(truth)),
                int number => (ValueType.Long, Value.Of(number)),
                long number => (ValueType.Long, Value.Of(number)),
                string text => (ValueType.String, Value.Of(text)),
                _ => default((ValueType?, Value)),
            };
            if (type is null)
            {
                flaws.Add($"The setting {settings!.Name}.{property.Name} must be a string, int, long or bool, with a default.");
                continue;
            }

            var summary = property.GetCustomAttribute<DescriptionAttribute>()?.Description ?? comments.FindSummary(property);
            var (least, most) = Json.DeclaredTypes.GetBounds(property.PropertyType);
            Definitions.Add(new(JsonNamingPolicy.CamelCase.ConvertName(property.Name), type, value, summary ?? "")
            {
                Minimum = least,
                Maximum = most,
            });
            _properties.Add(property);
        }
    }

    public List<SettingDefinition> Definitions { get; } = [];

    /// <summary>Makes a new object each time, so that no call can change the settings of another one.</summary>
    public T Create<T>(MachineSettings given)
    {
        if (typeof(T) != _class)
        {
            throw new InvalidOperationException($"Name the settings at the entity: [Entity(Settings = typeof({typeof(T).Name}))].");
        }

        var settings = Activator.CreateInstance<T>();
        foreach (var (property, definition) in _properties.Zip(Definitions))
        {
            property.SetValue(settings, Convert.ChangeType(given[definition.Name].ToString(), DeclaredType(property)));
        }

        return settings;

        static Type DeclaredType(PropertyInfo property) => Json.DeclaredTypes.Plain(property.PropertyType);
    }
}
