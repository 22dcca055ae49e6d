using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.UserCode;

/// <summary>Tells whether an entity loads although the check refuses its code. Its errors are warnings then.</summary>
public delegate bool Excuse(EntityType entity);

/// <summary>Finds the state machines and entities of assemblies.</summary>
public static class MachineAssemblies
{
    private static readonly ConditionalWeakTable<Type, EntityType> Checked = [];

    /// <summary>Adds all machines of an assembly's file.</summary>
    /// <exception cref="MachineCatalogException">The file cannot be loaded, has no machine, or has one that cannot be used.</exception>
    public static MachineCatalog Add(MachineCatalog catalog, string path, Excuse? excuses) => Add(catalog, Load(path), excuses);

    /// <summary>Loads a file with the libraries beside it.</summary>
    /// <exception cref="MachineCatalogException">The file cannot be loaded.</exception>
    public static Assembly Load(string path)
    {
        try
        {
            return BuildLoader.LoadRunning(Path.GetFullPath(path));
        }
        catch (Exception cause) when (cause is IOException or BadImageFormatException or UnauthorizedAccessException or ArgumentException)
        {
            throw new MachineCatalogException(cause.Message, cause);
        }
    }

    /// <summary>Returns the machine of an entity's class: the same one each time.</summary>
    /// <exception cref="MachineCatalogException">The class cannot be used.</exception>
    public static EntityType GetEntity(Type entity) => GetEntity(entity, excuses: null);

    /// <summary>Returns the machine of an entity's class, also if the check refuses its code.</summary>
    /// <exception cref="MachineCatalogException">The class cannot be used for another reason.</exception>
    public static EntityType ReadEntity(Type entity) => EntityType.IsEntity(entity)
        ? Checked.GetValue(entity, static type => new EntityType(new EntityCode(type)))
        : throw new MachineCatalogException($"{entity.Name} is no entity. Put [Entity] in front of the class.");

    /// <inheritdoc cref="GetEntity(Type)"/>
    public static EntityType GetEntity(Type entity, Excuse? excuses)
    {
        var machine = ReadEntity(entity);
        if (machine.Code.HasErrors && excuses?.Invoke(machine) != true)
        {
            throw machine.Code.Refuse([]);
        }

        return machine;
    }

    /// <summary>Finds a machine by its name. Other entities of the assembly are not checked.</summary>
    /// <exception cref="MachineCatalogException">The machine cannot be used, or two have the name.</exception>
    public static IStateMachineType? Find(IEnumerable<Assembly> assemblies, string name, Excuse? excuses = null)
    {
        var types = assemblies.SelectMany(ListTypes).ToArray();
        var entities = types.Where(type => EntityType.IsEntity(type) && EntityType.GetName(type) == name)
            .Select(type => GetEntity(type, excuses));
        var others = types.Where(IsMachineType).Select(static type => TryCreate(Prepare(type.Assembly).GetType(type.FullName!)!))
            .OfType<IStateMachineType>().Where(one => one.Definition.Name == name);
        return (entities.ToArray<IStateMachineType>() is [_, ..] found ? found : [.. others]) switch
        {
            [] => null,
            [var only] => new MachineCatalog([only]).Find(name),
            var all => throw new MachineCatalogException(
                $"Two machines are named '{name}': {string.Join(" and ", all.Select(static one => GetClass(one).FullName))}. Rename one."),
        };
    }

    public static IEnumerable<Type> ListEntities(Assembly assembly) =>
        ListTypes(assembly).Where(EntityType.IsEntity).OrderBy(static type => type.FullName, StringComparer.Ordinal);

    /// <summary>Returns the class that its author has written.</summary>
    public static Type GetClass(IStateMachineType machine) =>
        (machine as EntityType)?.Code.Written ?? BuildLoader.FindWritten(machine.GetType());

    private static MachineCatalog Add(MachineCatalog catalog, Assembly assembly, Excuse? excuses)
    {
        var entities = ListEntities(assembly).Select(type => GetEntity(type, excuses)).ToArray();
        return entities.Length == 0 || ListTypes(assembly).Any(IsMachineType)
            ? catalog.With(Prepare(assembly)).With(entities)
            : catalog.With(entities);
    }

    private static Assembly Prepare(Assembly assembly)
    {
        try
        {
            return BuildLoader.PrepareMachines(assembly);
        }
        catch (NotSupportedException cause)
        {
            throw new MachineCatalogException(cause.Message, cause);
        }
    }

    private static bool IsMachineType(Type type) =>
        type is { IsClass: true, IsAbstract: false, IsVisible: true } && type.IsAssignableTo(typeof(IStateMachineType));

    private static IStateMachineType? TryCreate(Type type)
    {
        try
        {
            return Activator.CreateInstance(type) is IStateMachineType { Definition: not null } machine ? machine : null;
        }
        catch (Exception)
        {
            // It has no name, so no manifest has asked for it.
            return null;
        }
    }

    // A program may have types that need frameworks which this process lacks.
    internal static IEnumerable<Type> ListTypes(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partial)
        {
            return partial.Types.OfType<Type>();
        }
    }
}
