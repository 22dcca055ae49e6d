using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Csmr.Client;
using Csmr.TestKit.Checking;

namespace Csmr.Cluster.Tests.Client;

/// <summary>The compiler does not say that a class lacks a method of an interface, if that method has a default body.</summary>
public sealed class DefaultMethodTests
{
    private static readonly string[] Clients = ["Csmr.Client.Core", "Csmr.Client", "Csmr.Client.InMemory", "Csmr.Client.Rest"];

    private static readonly Type[] Types = [.. Clients.SelectMany(static name => Assembly.Load(name).GetTypes())];

    private static readonly MethodInfo[] Defaults =
    [
        .. Types.Where(static type => type is { IsInterface: true, IsPublic: true })
            .SelectMany(static type => type.GetMethods())
            .Where(static method => method is { IsVirtual: true, IsAbstract: false }),
    ];

    [Fact]
    public void Classes_OfTheClients_ImplementEachMethod()
    {
        Assert.Contains(Defaults, static method => method.Name == nameof(IJobQueue.SubmitAsync));
        Offenders.None(Defaults.SelectMany(static method => ListClasses(method)
            .Where(type => type.GetInterfaceMap(method.DeclaringType!).TargetMethods.Contains(method))
            .Select(type => $"{type.Name} lacks {method.DeclaringType!.Name}.{method.Name}")));
    }

    [Fact]
    public void DefaultBody_OfEachMethod_NamesTheClassAndTheMethod() => Assert.All(
        Defaults.Where(static method => !method.IsSpecialName),
        static method =>
        {
            var type = ListClasses(method).First();
            var error = Assert.Throws<NotSupportedException>(() => CallDefaultBody(method, RuntimeHelpers.GetUninitializedObject(type)));
            Assert.Equal($"{type.Name} does not implement {method.DeclaringType!.Name}.{method.Name}.", error.Message);
        });

    private static IEnumerable<Type> ListClasses(MethodInfo method) =>
        Types.Where(type => !type.IsInterface && type.IsAssignableTo(method.DeclaringType));

    // C# and reflection always call the class's own method.
    private static void CallDefaultBody(MethodInfo method, object target)
    {
        var closed = method.IsGenericMethod ? method.MakeGenericMethod(typeof(string)) : method;
        var caller = new DynamicMethod("Call", typeof(void), [typeof(object)]);
        var code = caller.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        foreach (var parameter in closed.GetParameters())
        {
            code.Emit(OpCodes.Ldloc, code.DeclareLocal(parameter.ParameterType));
        }

        code.Emit(OpCodes.Call, closed);
        if (closed.ReturnType != typeof(void))
        {
            code.Emit(OpCodes.Pop);
        }

        code.Emit(OpCodes.Ret);
        caller.CreateDelegate<Action<object>>()(target);
    }
}
