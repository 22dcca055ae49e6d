using Csmr.Harness;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>A user's program that runs the server as a library, and has no manifest.</summary>
internal static class BankProgram
{
    public const string Report = "[Entity, Creates] public class Report { int _count; public int Note() => ++_count; }";

    private const string Name = "Bank";
    private const string Server = "Csmr.Server";

    // Reflection lets one file run with the packages of each release.
    private const string Source = """
        using System; using System.Threading.Tasks; using Csmr.Entities;
        var run = Type.GetType("Csmr.Hosting.CsmrServer, Csmr.Hosting").GetMethod("RunAsync");
        return await (Task<int>)run.Invoke(null, [args, null]);
        [Entity, Creates] public class Account { long _sum; public long Deposit(long amount) => _sum += amount; }
        [Entity, Creates] public class Teller { long _sum; public long Take(long amount) => _sum += amount; }
        [Operations] public static class Desk
        {
            public static long Book(Account account, Teller teller) => account.Deposit(1) + teller.Take(1);
        }
        """;

    /// <summary>Compiles the program with further classes, for today's packages or those in the folder of a release.</summary>
    public static byte[] Compile(string classes = "", string? release = null) =>
        SourceAssembly.CompileProgram(Name, Source + classes, SourceAssembly.ListOfRelease(release));

    /// <summary>Puts the program into a new folder, beside the libraries of today's server or of a release.</summary>
    public static Place Lay(string folder, byte[] program, string? release = null)
    {
        var server = release ?? ServerProcess.Today;
        Directory.CreateDirectory(folder);
        foreach (var entry in Directory.GetFileSystemEntries(server))
        {
            var name = Path.GetFileName(entry);
            if (name is $"{Server}.deps.json" or $"{Server}.runtimeconfig.json")
            {
                File.WriteAllText(Path.Combine(folder, Rename(name)), Rename(File.ReadAllText(entry)));
            }
            else if (!name.StartsWith(Server, StringComparison.Ordinal))
            {
                File.CreateSymbolicLink(Path.Combine(folder, name), entry);
            }
        }

        File.WriteAllBytes(Path.Combine(folder, $"{Name}.dll"), program);
        return new Place { Build = folder, Program = $"{Name}.dll" };
    }

    private static string Rename(string text) => text.Replace(Server, Name, StringComparison.Ordinal);
}
