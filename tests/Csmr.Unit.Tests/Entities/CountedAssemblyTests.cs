using System.Reflection;
using System.Runtime.CompilerServices;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Counting;

namespace Csmr.Unit.Tests.Entities;

/// <summary>Real libraries have more kinds of code than a test can write down.</summary>
public sealed class CountedAssemblyTests
{
    [Theory]
    [InlineData("Cronos")]
    [InlineData("YamlDotNet", Traits = ["Long", "seeds"])]
    [InlineData("Csmr.Unit.Tests", Traits = ["Long", "seeds"])]
    public void EachMethod_OfALibrary_CanBeChecked_AndItsCopyCompiles(string name)
    {
        var folder = AppContext.BaseDirectory;
        var path = Path.Combine(folder, $"{name}.dll");
        var rules = new CopyRules(path, trusted: [.. Libraries.OfServer.Keys.Except([name])], initializers: []);

        // The tests hand types of other libraries, such as ILogger, to the platform. So both must have the same copy of these libraries.
        var source = new BuildSource(folder, folder) { PrefersServer = true };
        var copy = new BuildLoader(source, rules).LoadFile(path);
        var code = new ReachableCode(trusted: []);
        var checkedMethods = ListMethods(Assembly.Load(name)).Select(code.Find).OfType<MethodFacts>().ToList();

        Assert.Contains(copy.GetReferencedAssemblies(), static reference => reference.Name == "Csmr.UserCode");
        Assert.All(ListMethods(copy).Where(static method => !method.ContainsGenericParameters), static method => RuntimeHelpers.PrepareMethod(method.MethodHandle));
        Assert.All(checkedMethods.SelectMany(static facts => facts.Sites).Where(static site => site.Is("stsfld")), static site => Assert.NotEmpty(site.ListSources(0)));
    }

    private static IEnumerable<MethodBase> ListMethods(Assembly assembly) => assembly.GetTypes()
        .SelectMany(static type => type.GetMembers(ImpliedCalls.All | BindingFlags.DeclaredOnly))
        .OfType<MethodBase>().Where(static method => method.GetMethodBody() is not null);
}
