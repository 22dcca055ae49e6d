using System.Reflection;
using System.Xml;
using System.Xml.Linq;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode;

/// <summary>Reads XML comments from the files that the compiler writes beside assemblies.</summary>
internal sealed class XmlComments
{
    private readonly Dictionary<Assembly, ILookup<string, XElement>> _members = [];

    public string? FindSummary(MemberInfo member) => ToText(Find(member)?.Element("summary"));

    public string? FindResult(MethodInfo method) => ToText(Find(method)?.Element("returns"));

    public string? FindParameter(ParameterInfo parameter) =>
        ToText(Find(parameter.Member)?.Elements("param").FirstOrDefault(element => (string?)element.Attribute("name") == parameter.Name));

    // Operations have no overloads, so their names are enough.
    private XElement? Find(MemberInfo member)
    {
        var type = member as Type ?? member.DeclaringType!;
        if (!_members.TryGetValue(type.Assembly, out var members))
        {
            _members[type.Assembly] = members = Read(BuildLoader.FindFile(type.Assembly))
                .ToLookup(static element => ((string?)element.Attribute("name") ?? "").Split(':')[^1].Split('(')[0]);
        }

        var name = type.FullName?.Replace('+', '.');
        return members[member is Type ? $"{name}" : $"{name}.{member.Name}"].FirstOrDefault();
    }

    private static IEnumerable<XElement> Read(string assembly)
    {
        try
        {
            var path = Path.ChangeExtension(assembly, ".xml");
            return File.Exists(path) ? XDocument.Load(path, LoadOptions.PreserveWhitespace).Descendants("member") : [];
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or XmlException)
        {
            return [];
        }
    }

    private static string? ToText(XElement? comment)
    {
        var parts = comment?.DescendantNodes().Select(static node => node switch
        {
            XText text => text.Value,
            XElement { IsEmpty: true, FirstAttribute.Value: var name } => name.Split('(')[0].Split('.', ':')[^1],
            _ => "",
        });
        var words = string.Concat(parts ?? []).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return words.Length > 0 ? string.Join(' ', words) : null;
    }
}
