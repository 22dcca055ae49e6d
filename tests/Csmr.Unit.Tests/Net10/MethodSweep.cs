using System.Net;
using System.Numerics;
using System.Reflection;
using System.Xml;
using Csmr.Harness;
using Csmr.Unit.Tests.Entities;
using Mono.Cecil;
using Mono.Cecil.Cil;
using MethodAttributes = Mono.Cecil.MethodAttributes;

namespace Csmr.Unit.Tests.Net10;

/// <summary>
/// Makes a library for .NET 10 that calls each public method of the types for numbers, times and texts with each mix of samples. Its method
/// <c>Run</c> takes a part of the methods' names, and returns a line for each call. Only compiled calls are rewritten, so each method gets
/// a small one that calls it.
/// </summary>
internal static class MethodSweep
{
    private const string Source = """
        using System; using System.Collections.Generic; using System.Globalization; using System.Linq; using System.Numerics;
        using System.Reflection;

        public static class Calls
        {
            public static string Casts(double n) => $"{(byte)n} {(sbyte)n} {(short)n} {(ushort)n} {(int)(char)n} {(int)n} {(ulong)n}";
            public static string Casts(float n) => $"{(byte)n} {(sbyte)n} {(short)n} {(ushort)n} {(int)(char)n} {(uint)n} {(long)n}";
            public static string Casts(ulong n) => $"{(byte)n} {(short)n} {(float)n} {(double)n}";
        }

        public static class Sweep
        {
            static readonly double[] Doubles =
            [
                0, -0.0, 1, -1, 0.5, -2.5, 9.99, 6.55, 655.925, -14.1, 300, -300, 65578, 3e9, -3e9, 1e19, 1e23, 7.922816251426433e28, 1e-7,
                1e-30, 1e300, 0.1 + 0.2, 123456789.123456789, double.NaN, double.PositiveInfinity, double.Epsilon, 1.00048828125001,
            ];

            static readonly Array[] Samples =
            [
                Doubles, Doubles.Select(n => (float)n).ToArray(), Doubles.Select(n => (Half)n).ToArray(),
                new[] { 0m, -1m, 9.99m, 2.5m, 1.10m, 10000000000000.099609375m, 1m / 3, decimal.MaxValue, 1e-28m, 1.00048828125001m },
                new[] { 0, 1, 2, -1, 5, 16, 300, int.MinValue }, new[] { 0, -1, 16777217, long.MaxValue / 2, long.MinValue },
                new ulong[] { 300, ulong.MaxValue, 9223372586610589697 }, new uint[] { 300, uint.MaxValue }, new short[] { 0, -300 },
                new ushort[] { 65535 }, new byte[] { 0, 200 }, new sbyte[] { -100 }, new[] { true, false }, "aZß7 éİ".ToCharArray(),
                new[] { 0, -1, long.MaxValue / 2, (1L << 62) + (1L << 38) + 1, BigInteger.Pow(10, 40) + 7, -BigInteger.Pow(3, 70) },
                new[] { -300, Int128.MaxValue / 3 }, new UInt128[] { 300, UInt128.MaxValue / 3 },
                new Complex[] { 0, new(1, 2), new(-9.99, 0.5), new(1e300, 1e300), new(double.PositiveInfinity, 1), new(0.1, double.NaN) },
                Enum.GetValues<MidpointRounding>(), new IFormatProvider[] { CultureInfo.InvariantCulture }, new[] { NumberStyles.Any },
                new[] { DateTimeStyles.None }, new[] { StringComparison.Ordinal, StringComparison.OrdinalIgnoreCase },
                new[] { TimeSpan.Zero, new(1234567890123) }, new[] { new DateTime(638000000000000123, DateTimeKind.Utc) },
                new[] { new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.FromHours(1)) }, new[] { new DateOnly(2030, 1, 31) },
                new[] { new TimeOnly(23, 59, 1) }, new[] { typeof(decimal), typeof(double), typeof(DateTime) },
                new object[] { 9.99, 9.99f, 10000000000000.099609375m, 300, "2030-01-31T24:00:00Z" },
                new[] { new[] { "yyyyMMddHHmm", "O" } },
                new[]
                {
                    "", "-0", "9.99", " 1e5 ", "1,000", "24:00", "203001242400", "203001240024", "yyyyMMddHHmm", "2030-01-24T00:24:00Z",
                    "2030-01-31T24:00:00Z", "1.02:03:04", "N2", "E3", "R", "#,##0.0", "Straße", "a b&c", "NaN", "QR==", "QU J= ",
                },
            ];

            public static void Main() => Console.Write(Run(""));

            public static string Run(string name) =>
                string.Concat(typeof(Calls).GetMethods().Where(one => one.IsStatic && one.Name.Contains(name)).SelectMany(Call));

            static IEnumerable<string> Call(MethodInfo method)
            {
                ParameterInfo[] parameters;
                try { parameters = method.GetParameters(); } catch (TypeLoadException) { yield break; }
                var sets = parameters.Select(one => one.ParameterType.IsByRef ? new object[1]
                    : Array.Find(Samples, set => set.GetType().GetElementType() == one.ParameterType)).ToArray();
                var count = sets.Aggregate(1L, (product, set) => product * (set?.Length ?? 0));
                for (long mix = 0; mix < count; mix += count / 200 | 1)
                {
                    var (rest, arguments, result) = (mix, new object[sets.Length], "");
                    for (var at = 0; at < sets.Length; rest /= sets[at++].Length) arguments[at] = sets[at].GetValue(rest % sets[at].Length);
                    var given = Show(arguments);
                    try { result = $"{Show(method.Invoke(null, arguments))} {Show(arguments)}"; }
                    catch (TargetInvocationException failure) { result = failure.InnerException.GetType().Name; }
                    if (result is "MissingMethodException" or "TypeLoadException") yield break;
                    yield return $"{method.Name} ({given}) = {result}\n";
                }
            }

            static string Show(object value) => value switch
            {
                Array items => string.Join(", ", items.Cast<object>().Take(20).Select(Show)),
                DateTime or DateTimeOffset or TimeOnly => $"{value:O}",
                double number => $"{number:G17}",
                _ => string.Concat($"{value}".Take(100).Select(one => one is < ' ' or > '~' ? $"\\u{(int)one:x4}" : $"{one}")),
            };
        }
        """;

    private static readonly Type[] Numbers =
    [
        typeof(double), typeof(float), typeof(Half), typeof(decimal), typeof(BigInteger), typeof(Complex), typeof(int), typeof(long),
        typeof(ulong), typeof(short), typeof(ushort), typeof(byte), typeof(sbyte), typeof(char), typeof(Int128),
    ];

    private static readonly Type[] Others =
    [
        typeof(Math), typeof(MathF), typeof(Convert), typeof(BitConverter), typeof(TimeSpan), typeof(DateTime), typeof(DateTimeOffset),
        typeof(DateOnly), typeof(TimeOnly), typeof(string), typeof(WebUtility), typeof(XmlConvert),
    ];

    // These vary between processes, or take gigabytes for a sample.
    private static readonly string[] LeftOut = ["HashCode", "Now", "Today", "Intern", "Pad", "Shift", "BigInteger.Pow", "String..ctor"];

    /// <summary>Returns the path of the library. It is a program too.</summary>
    public static string Write(BuildFolder folder)
    {
        var path = folder.Compile("Sweep", Source, isOptimized: true, Net10Runtime.ListLibraries());
        using var module = ModuleDefinition.ReadModule(path, new ReaderParameters { ReadWrite = true });
        foreach (var type in Numbers.Concat(Others))
        {
            var methods = type.GetInterfaces().Where(static one => one.IsPublic).Prepend(type).SelectMany(ListMethods);
            foreach (var method in methods.Where(method => !LeftOut.Any($"{type.Name}.{method.Name}".Contains)))
            {
                AddCall(module, type, method, isBoxed: false);
                if (method.DeclaringType == typeof(IConvertible))
                {
                    AddCall(module, type, method, isBoxed: true);
                }
            }
        }

        module.AssemblyReferences.ToList().ForEach(static reference => reference.Version = new Version(10, 0, 0, 0));
        module.EntryPoint = module.GetType("Sweep").Methods.Single(static method => method.Name == "Main");
        module.Write();
        File.WriteAllText(
            Path.ChangeExtension(path, "runtimeconfig.json"),
            """
            {"runtimeOptions": {"framework": {"name": "Microsoft.NETCore.App", "version": "10.0.0"},
             "configProperties": {"System.Globalization.Invariant": true}}}
            """);
        return path;
    }

    private static IEnumerable<MethodBase> ListMethods(Type type) => type
        .GetMembers(BindingFlags.Public | BindingFlags.Static | BindingFlags.Instance | BindingFlags.DeclaredOnly).OfType<MethodBase>()
        .SelectMany(static method => method is MethodInfo { IsGenericMethod: true } generic ? Fill(generic) : [method])
        .Where(static method => method.GetParameters().All(static one => one.IsOut || CanPass(one.ParameterType)))
        .Where(static method => method is not MethodInfo { ReturnType: var result } || (CanPass(result) && !result.IsByRefLike));

    private static bool CanPass(Type type) =>
        type == typeof(ReadOnlySpan<char>) || type is { IsByRef: false, IsPointer: false, IsByRefLike: false };

    private static IEnumerable<MethodBase> Fill(MethodInfo generic) => generic.Name switch
    {
        "CreateChecked" or "CreateSaturating" or "CreateTruncating" => Numbers.Select(number => generic.MakeGenericMethod(number)),
        "ConvertToInteger" => Numbers[6..].Select(integer => generic.MakeGenericMethod(integer)),
        _ => [],
    };

    private static void AddCall(ModuleDefinition module, Type type, MethodBase method, bool isBoxed)
    {
        var result = module.ImportReference((method as MethodInfo)?.ReturnType ?? type);
        var owner = method.DeclaringType!;
        var name = $"{type.Name} as {owner.Name}: {method}";
        var call = new MethodDefinition(name, MethodAttributes.Public | MethodAttributes.Static, result);
        var code = call.Body.GetILProcessor();
        var hasTarget = method is { IsStatic: false, IsConstructor: false };
        if (hasTarget)
        {
            Pass(type, isBoxed || !(type.IsValueType || owner.IsInterface) ? OpCodes.Ldarg : OpCodes.Ldarga);
        }

        if (isBoxed)
        {
            code.Emit(OpCodes.Box, module.ImportReference(type));
        }

        Array.ForEach(method.GetParameters(), parameter => Pass(parameter.ParameterType, OpCodes.Ldarg));
        if (owner.IsInterface && !isBoxed)
        {
            code.Emit(OpCodes.Constrained, module.ImportReference(type));
        }

        var direct = hasTarget && !owner.IsValueType ? OpCodes.Callvirt : OpCodes.Call;
        code.Emit(method.IsConstructor ? OpCodes.Newobj : direct, module.ImportReference(method));
        code.Emit(OpCodes.Ret);
        module.GetType("Calls").Methods.Add(call);

        void Pass(Type passed, OpCode load)
        {
            var isSpan = passed == typeof(ReadOnlySpan<char>);
            call.Parameters.Add(new Mono.Cecil.ParameterDefinition(module.ImportReference(isSpan ? typeof(string) : passed)));
            code.Emit(load, call.Parameters[^1]);
            if (isSpan)
            {
                code.Emit(OpCodes.Call, module.ImportReference(typeof(string).GetMethod("op_Implicit")));
            }
        }
    }
}
