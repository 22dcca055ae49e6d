namespace Csmr.Storage.Backups;

/// <summary>The files of one backup in a folder.</summary>
internal sealed record FoundBackup(BackupName Name, FolderEntry[] Files)
{
    public BackupFile? Content =>
        BackupFile.Find(Files, Base is { } basis ? BackupName.NameChanges(Name.Id, basis) : Name.Id + BackupName.Content);

    public FolderEntry? Mark => Find(Name.Id + BackupName.Mark);

    /// <summary>The name of its base, also while it is being written; null if it is whole.</summary>
    public string? Base => Files.Select(static file => BackupName.ReadBase(file.Name)).FirstOrDefault(static basis => basis is not null);

    /// <summary>R9: why it cannot be restored, as far as the names of the files tell; null if it can.</summary>
    public string? Flaw => OwnFlaw ?? BaseFlaw;

    public bool IsGood => Flaw is null;

    public bool IsGoodAndWhole => IsGood && Base is null;

    /// <summary>Whether it was whole and verified. It may be damaged by now.</summary>
    public bool WasWhole => Content is not null && Mark is not null && Base is null;

    private string? OwnFlaw =>
        Mark is not { } mark ? "was not verified"
        : Content is not { } content ? "lacks its file"
        : VolumeSums.NamesMore(mark, content) ? $"lacks its volume {content.Volumes.Length + 1}"
        : Find(Name.Id + BackupName.Damage) is not null ? "is damaged"
        : null;

    private string? BaseFlaw { get; init; }

    /// <summary>Finds the backups among the files of a folder, the newest first.</summary>
    public static FoundBackup[] ListAll(IEnumerable<FolderEntry> files)
    {
        var all = files.GroupBy(static file => BackupName.Read(file.Name)).Where(static own => own.Key is not null)
            .Select(static own => new FoundBackup(own.Key!, [.. own]))
            .OrderByDescending(static found => (found.Name.DueAt, found.Name.Try))
            .ThenBy(static found => found.Name.Id, StringComparer.Ordinal)
            .ToList();
        var flaws = all.Where(static found => found.Base is null)
            .ToDictionary(static found => found.Name.Id, static found => found.OwnFlaw, StringComparer.Ordinal);
        return [.. all.Select(found => found with { BaseFlaw = FindBaseFlaw(found.Base) })];

        string? FindBaseFlaw(string? basis) =>
            basis is not null && flaws.GetValueOrDefault(basis, "is missing") is { } flaw ? $"needs backup {basis}, which {flaw}" : null;
    }

    private FolderEntry? Find(string name) => Array.Find(Files, file => file.Upload is null && file.Name == name);
}
