using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Csmr.Storage.Backups;

/// <summary>The name of a backup, such as <c>20261124-030000-5be0f1c27a9d-1-9f3e21</c>. No two servers write files of one name.</summary>
/// <param name="DueAt">The time for which it is made, in whole seconds.</param>
/// <param name="Identity">The identity of the cluster.</param>
/// <param name="Try">Counts the tries for this time, so that a later try comes behind an unfinished one.</param>
/// <param name="Server">A hash of the server's name.</param>
internal sealed record BackupName(DateTimeOffset DueAt, string Identity, int Try, string Server)
{
    /// <summary>The end of the name of the file with the data.</summary>
    public const string Content = ".checkpoint";

    /// <summary>The end of the name of the file which says that the data were read back.</summary>
    public const string Mark = ".verified";

    /// <summary>The end of the name of the file which says that the data were found damaged later.</summary>
    public const string Damage = ".damaged";

    /// <summary>The end of the name of an incremental backup's file. The name of its base stands in front of it.</summary>
    public const string Changes = ".changes";

    private const string After = ".after.";
    private const string TimeFormat = "yyyyMMdd-HHmmss";

    private static CultureInfo Culture => CultureInfo.InvariantCulture;

    public string Id => string.Create(Culture, $"{DueAt.UtcDateTime:yyyyMMdd-HHmmss}-{Identity}-{Try}-{Server}");

    /// <summary>Reads the name of a file; null if it belongs to no backup.</summary>
    public static BackupName? Read(string file) =>
        ReadPlain(ReadBase(file) is null ? BackupFile.RemoveNumber(file) : file.Split('.')[0] + Content);

    /// <summary>Reads the base from the name of an incremental backup's file; null for other files.</summary>
    public static string? ReadBase(string file) =>
        file.Split('.') is [var id, _, var basis, ..] && BackupFile.RemoveNumber(file) == NameChanges(id, basis)
        && ReadPlain(basis + Content) is not null
            ? basis
            : null;

    public static string NameChanges(string id, string basis) => $"{id}{After}{basis}{Changes}";

    public static string HashServer(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 3));

    private static BackupName? ReadPlain(string file) =>
        file.Split('-', '.') is [var day, var time, { Length: 12 } identity, var number, { Length: 6 } server, _]
        && (identity + server).All(char.IsAsciiHexDigitLower)
        && DateTimeOffset.TryParseExact($"{day}-{time}", TimeFormat, Culture, DateTimeStyles.AssumeUniversal, out var due)
        && int.TryParse(number, NumberStyles.None, Culture, out var tries)
        && new BackupName(due, identity, tries, server) is var name
        && (file == name.Id + Content || file == name.Id + Mark || file == name.Id + Damage)
            ? name
            : null;
}
