using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace Csmr.EntityFrameworkCore;

/// <summary>
/// PJ4: describes all that decides a cell, apart from the bodies of the user's methods. That is each property of the row and of its owned
/// and complex types, with its column and its converter, and the members of each enum that the row or the entity can hold. The text must
/// be the same in each process and for each build of unchanged classes, because another one makes a new copy.
/// </summary>
internal sealed class RowShape : ExpressionVisitor
{
    private const int DepthMax = 32;

    private readonly StringBuilder _text = new();

    private RowShape()
    {
    }

    public static string Hash(IEntityType row, Type entity)
    {
        var shape = new RowShape();
        shape.AddType(row);
        foreach (var type in FindTypes(entity).Where(static one => one.IsEnum))
        {
            shape.AddMembers(type);
        }

        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(shape._text.ToString())), 0, 8);
    }

    public override Expression? Visit(Expression? node)
    {
        if (TryEvaluate(node, out var value))
        {
            Add(value is IConvertible or IFormattable ? value : null);
            return node;
        }

        Add(node?.NodeType, node?.Type.Name, (node as MemberExpression)?.Member.Name, (node as MethodCallExpression)?.Method.Name);
        return base.Visit(node);
    }

    // A captured variable counts by its value. The name of its closure differs between builds.
    private static bool TryEvaluate(Expression? node, out object? value)
    {
        value = null;
        switch (node)
        {
            case ConstantExpression constant:
                value = constant.Value;
                return true;
            case MemberExpression { Member: FieldInfo { IsStatic: true, IsInitOnly: true } field }:
                value = field.GetValue(null);
                return true;
            case MemberExpression { Member: FieldInfo field } member when TryEvaluate(member.Expression, out var owner):
                value = owner is null ? null : field.GetValue(owner);
                return true;
            default:
                return false;
        }
    }

    private static IEnumerable<FieldInfo> ListFields(Type type) =>
        type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly);

    private static bool IsOfFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    /// <summary>Lists the enums and the user's classes that a value of a type can hold.</summary>
    private static IEnumerable<Type> FindTypes(Type root)
    {
        var found = new HashSet<Type>();
        Find(root, depth: 0);
        return found.Where(static one => one.IsEnum || (!IsOfFramework(one) && !one.IsArray))
            .OrderBy(static one => one.ToString(), StringComparer.Ordinal);

        // A generic class may have a field of an ever larger type.
        void Find(Type? type, int depth)
        {
            if (type is null || depth > DepthMax || !found.Add(type))
            {
                return;
            }

            var fields = IsOfFramework(type) ? [] : ListFields(type).Select(static field => field.FieldType);
            var derived = type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(static one => one.DerivedType);
            foreach (var inner in (Type?[])[type.GetElementType(), type.BaseType, .. type.GenericTypeArguments, .. fields, .. derived])
            {
                Find(inner, depth + 1);
            }
        }
    }

    private static IOrderedEnumerable<T> Sort<T>(IEnumerable<T> members)
        where T : IPropertyBase => members.OrderBy(static one => one.Name, StringComparer.Ordinal);

    private void Add(params ReadOnlySpan<object?> facts)
    {
        foreach (var fact in facts)
        {
            _text.Append(CultureInfo.InvariantCulture, $"{fact}|");
        }

        _text.Append('\n');
    }

    private void AddType(ITypeBase type)
    {
        Add(type.GetSchema(), type.GetTableName(), type.GetContainerColumnName(), type.GetContainerColumnType());
        Add(type.FindDiscriminatorProperty() is null ? null : type.GetDiscriminatorValue());
        foreach (var property in Sort(type.GetProperties()))
        {
            AddProperty(property);
        }

        foreach (var complex in Sort(type.GetComplexProperties()))
        {
            Add(complex.Name, complex.IsCollection, complex.IsNullable, complex.GetJsonPropertyName());
            AddType(complex.ComplexType);
        }

        var navigations = (type as IEntityType)?.GetNavigations() ?? [];
        foreach (var owned in Sort(navigations.Where(static one => one is { ForeignKey.IsOwnership: true, IsOnDependent: false })))
        {
            Add(owned.Name, owned.IsCollection, owned.ForeignKey.IsRequiredDependent, owned.TargetEntityType.GetJsonPropertyName());
            AddType(owned.TargetEntityType);
        }

        foreach (var derived in type.GetDirectlyDerivedTypes().OrderBy(static one => one.Name, StringComparer.Ordinal))
        {
            AddType(derived);
        }

        Add("end");
    }

    private void AddProperty(IProperty property)
    {
        Add(property.Name, property.ClrType, property.IsNullable, property.ValueGenerated, property.GetJsonPropertyName());
        foreach (var column in property.GetTableColumnMappings().Select(static one => one.Column))
        {
            Add(column.Name, column.StoreType, column.DefaultValue, column.DefaultValueSql, column.ComputedColumnSql);
        }

        foreach (var type in FindTypes(property.ClrType))
        {
            AddMembers(type);
        }

        for (CoreTypeMapping? mapping = property.GetTypeMapping(); mapping is not null; mapping = mapping.ElementTypeMapping)
        {
            Add((mapping as RelationalTypeMapping)?.StoreType);
            if (mapping.Converter is { } converter)
            {
                AddConverter(converter);
            }
        }
    }

    private void AddMembers(Type type)
    {
        var members = type.IsEnum
            ? Enum.GetNames(type).Select(name => $"{name}={Enum.Format(type, Enum.Parse(type, name), "D")}")
            : ListFields(type).Select(static field => $"{field.Name} {field.FieldType}");
        Add(string.Join(' ', members.Order(StringComparer.Ordinal)));
    }

    // The expression does not show what a method or a dictionary does. An enum has so few values that each one can be tried.
    private void AddConverter(ValueConverter converter)
    {
        Visit(converter.ConvertToProviderExpression.Body);
        var type = Nullable.GetUnderlyingType(converter.ModelClrType) ?? converter.ModelClrType;
        foreach (var member in type.IsEnum ? Enum.GetValues(type) : Array.Empty<object>())
        {
            try
            {
                Add(converter.ConvertToProvider(member));
            }
            catch (Exception cause)
            {
                // The rows with this member will fail.
                Add(cause.GetType());
            }
        }
    }
}
