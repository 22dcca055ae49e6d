using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Builds;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G9: a build runs with its own libraries.</summary>
public sealed class OwnLibraryTests
{
    private const string Wallet =
        "[Csmr.Entities.Creates, Csmr.Entities.Entity] public sealed class Wallet { public long Fee() => Fees.Of(); }";

    [Theory]
    [InlineData("Microsoft.Sample.Fees")]
    [InlineData("System.Fees")]
    [InlineData("Orleans.Fees")]
    [InlineData("Csmr.Services.Fees")]
    [InlineData("Cronos")]
    public void Library_WithAnyName_IsHashedCheckedAndUsed(string name)
    {
        using BuildFolder first = new(), second = new(), third = new();
        var (one, two) = (Load(first, name, "1"), Load(second, name, "2"));

        Assert.Equal([1, 2], new[] { one, two }.Select(AskFee));
        Assert.NotEqual(Build.Find(one)!.Id, Build.Find(two)!.Id);
        Assert.Contains($"{name}.dll", Build.Find(one)!.Files.Keys);
        Assert.Contains("Fees.Of uses DateTime.Now", Assert.Throws<MachineCatalogException>(() => Load(third, name, "System.DateTime.Now.Ticks")).Message);
    }

    [Fact]
    public void Copy_RunsOnlyTheModuleInitializers_ThatTheEntityNeeds()
    {
        using var folder = new BuildFolder();
        var root = folder.Compile("Wallets", $$"""
            using System.Runtime.CompilerServices;
            {{Wallet}}
            public static class Fees
            {
                private static readonly long[] All = [0];
                public static long Of() => All[0];
                [ModuleInitializer] public static void Fill() => All[0] = 7;
            }
            public static class Program
            {
                [ModuleInitializer] public static void Start() => _ = typeof(Program).Assembly.Location[0];
            }
            """);

        Assert.Equal(7, AskFee(MachineAssemblies.Find([MachineAssemblies.Load(root)], "wallet")!));
    }

    [Fact]
    public void KeptBuild_WithItsEarlierId_RunsWithTheLibraryOfTheServer()
    {
        using var folder = new BuildFolder();
        var library = folder.Compile("Cronos", "namespace Cronos; public enum CronFormat { Own }");
        var source = Wallet.Replace("Fees.Of()", "default(Cronos.CronFormat).ToString().Length", StringComparison.Ordinal);
        var root = folder.Compile("Wallets", source, isOptimized: false, library);
        var build = Build.Find(MachineAssemblies.Find([MachineAssemblies.Load(root)], "wallet")!)!;
        long Ask(string id) => AskFee(MachineAssemblies.Find([build.LoadKept(root, id)], "wallet")!);

        Assert.True(build.HasLibraryOfServer);
        Assert.Equal("Own".Length, Ask(build.Id));
        Assert.Equal("Standard".Length, Ask(build.EarlierId));
        Assert.Throws<IOException>(() => Ask("0123456789abcdef"));
    }

    [Theory]
    [InlineData("", Levels.First, "old new")]
    [InlineData("", Replay.OwnLibraries, "new")]
    [InlineData("a", Replay.NamesBuilds, "a old new")]
    [InlineData("a", Replay.OwnLibraries, "a new")]
    [InlineData("old a", Replay.OwnLibraries, "a old new")]
    public void Server_KeepsBothIds_WhileTheLogMayGetTheEarlierOne(string before, int level, string after)
    {
        var kept = new KeptBuilds(before.Split(' ', StringSplitOptions.RemoveEmptyEntries), First: null, IsReleased: true).Start("new", "old", level);

        Assert.Equal(after, string.Join(' ', kept.Ids));
        Assert.True(kept.Release().Start("new", "old", Replay.OwnLibraries).IsReleased);
    }

    private static long AskFee(IStateMachineType wallet) => new MachineUnderTest(wallet).Call("fee", ("key", "k"))["result"].AsLong();

    private static IStateMachineType Load(BuildFolder folder, string name, string fee)
    {
        var library = folder.Compile(name, $"public static class Fees {{ public static long Of() => {fee}; }}");
        return MachineAssemblies.Find([MachineAssemblies.Load(folder.Compile("Wallets", Wallet, isOptimized: false, library))], "wallet")!;
    }
}
