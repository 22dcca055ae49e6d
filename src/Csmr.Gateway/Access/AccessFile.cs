using Csmr.Administration;
using Csmr.Client.Security;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Gateway.Access;

/// <summary>The access file or the audit file cannot be used. Each further line of the message is a finding with its position.</summary>
/// <param name="message">The error and its position.</param>
public sealed class AccessFileException(string message) : Exception(message);

/// <summary>
/// Reads an access file, which grants operations and areas of administration to callers. Everything else is refused. Because entries only grant, one wrong entry does not
/// invalidate the others: it keeps its old content, except for parts that the file no longer lists.
/// </summary>
internal sealed class AccessFile
{
    public const string Kind = "Access";

    private const int HashDigits = 64;

    private static readonly MapKeys RootKeys = new("access", ["apiVersion", "kind", "roles", "principals", "tokens"]);
    private static readonly MapKeys RoleKeys = new("role", ["call", "administer"]);
    private static readonly MapKeys PrincipalKeys = new("principal", ["roles", "keys", "subject"]);
    private static readonly MapKeys KeyKeys = new("key", ["sha256", "expires"]);
    private static readonly MapKeys TokenKeys = new("tokens", ["issuer", "audience", "keys", "rolesClaim"]);

    // A grant of an unknown operation is only a warning and has no effect. The access file and the manifest may be updated at different times,
    // and a server must start in between.
    private static readonly FindingCode NoService = FindingCodes.UnknownService with { Severity = Severity.Warning };
    private static readonly FindingCode NoOperation = FindingCodes.UnknownOperation with { Severity = Severity.Warning };

    private readonly FindingList _findings = new();
    private readonly Dictionary<string, ApiKey> _keys = new(StringComparer.OrdinalIgnoreCase);

    // The value is null if several principals have the subject.
    private readonly Dictionary<string, Principal?> _subjects = new(StringComparer.Ordinal);
    private readonly string _file;
    private readonly Plan _plan;
    private readonly AccessRules? _before;
    private readonly Action<Exception> _onFailure;

    private AccessFile(string file, Plan plan, AccessRules? before, Action<Exception> onFailure) =>
        (_file, _plan, _before, _onFailure) = (file, plan, before, onFailure);

    /// <summary>Reads an access file without errors.</summary>
    /// <param name="file">The file's name, for findings and for relative paths.</param>
    /// <param name="content">The file's content.</param>
    /// <param name="plan">The plan with the operations.</param>
    /// <param name="onFailure">Receives errors of changed files that the access file refers to.</param>
    /// <param name="onWarning">Receives grants of operations that the plan does not have.</param>
    /// <returns>The rules.</returns>
    /// <exception cref="AccessFileException">The file cannot be used.</exception>
    public static AccessRules Read(string file, byte[] content, Plan plan, Action<Exception> onFailure, Action<Finding> onWarning)
    {
        var (rules, fault) = Read(file, content, plan, null, onFailure, onWarning);
        return fault is null ? rules! : throw fault;
    }

    /// <summary>Reads a changed access file that may have errors. A wrong entry keeps its old content.</summary>
    /// <param name="file">The file's name, for findings and for relative paths.</param>
    /// <param name="content">The file's content.</param>
    /// <param name="plan">The plan with the operations.</param>
    /// <param name="before">The old rules; null at the start.</param>
    /// <param name="onFailure">Receives errors of changed files that the access file refers to.</param>
    /// <param name="onWarning">Receives grants of operations that the plan does not have.</param>
    /// <returns>The rules, null if the file as a whole cannot be read; and the errors, null if there are none.</returns>
    public static (AccessRules? Rules, AccessFileException? Fault) Read(
        string file, byte[] content, Plan plan, AccessRules? before, Action<Exception> onFailure, Action<Finding> onWarning)
    {
        var reading = new AccessFile(file, plan, before, onFailure);
        var rules = reading.Read(FileText.Of(content));
        var findings = reading._findings.Sorted(file);
        if (reading._findings.HasError)
        {
            return (rules, new AccessFileException($"the access file '{file}' cannot be used:{Environment.NewLine}{string.Join(Environment.NewLine, findings)}"));
        }

        foreach (var finding in findings)
        {
            onWarning(finding);
        }

        return (rules, null);
    }

    private AccessRules? Read(string text)
    {
        var node = YamlText.Read(_file, text, _findings);
        if (node is not YamlMap map)
        {
            if (node is not null)
            {
                _findings.Add(FindingCodes.WrongKind, node.Position, $"an access file is a map, but this is {node.Kind}");
            }

            return null;
        }

        // An unknown section, such as 'revoked' or 'notes', does not invalidate the others.
        var others = map.Entries.ToLookup(IsUnknownSection);
        var root = new MapReader(SwitchedOffEntries.Without(map with { Entries = [.. others[false]] }, RootKeys, "roles", "principals", "tokens"), RootKeys, _findings);
        Header(root, "apiVersion", "csmr/v1");
        Header(root, "kind", Kind);
        var (givenRoles, givenPrincipals, givenTokens) = (root.Map("roles"), root.Map("principals"), root.Map("tokens"));
        var isWhole = !_findings.HasError;
        _ = new MapReader(map with { Entries = [.. others[true]] }, RootKeys, _findings);
        var roles = Each(root, givenRoles, RoleKeys, "call", "administer").Select(ReadRole).ToDictionary(static role => role.Name);
        foreach (var entry in Each(root, givenPrincipals, PrincipalKeys, "roles", "keys"))
        {
            AddPrincipal(entry, roles);
        }

        var tokens = givenTokens is null ? null : ReadTokens(givenTokens);
        var subjects = _subjects.Where(static subject => subject.Value is not null).ToDictionary(static subject => subject.Key, static subject => subject.Value!, StringComparer.Ordinal);
        return isWhole ? new AccessRules(_keys.Values, subjects, roles, tokens) : null;
    }

    // An unknown section is an error if its name is nearly that of a known one, or that of a principal or role (which has lost its indentation).
    private bool IsUnknownSection(YamlEntry entry) =>
        !RootKeys.Keys.Any(key => PartialEntries.IsMeant(entry.Key, key)) && _before?.FindPrincipal(entry.Key) is null && _before?.Roles.ContainsKey(entry.Key) != true;

    private static void Header(MapReader root, string key, string expected)
    {
        if (root.Text(key, isRequired: true) is { } given && !given.Value.Equals(expected, StringComparison.OrdinalIgnoreCase))
        {
            root.Wrong(FindingCodes.WrongChoice, given.Position, $"'{key}' must be '{expected}', not '{Suggestion.Shown(given.Value)}'");
        }
    }

    private IEnumerable<Entry> Each(MapReader root, YamlMap? section, MapKeys keys, params string[] lists)
    {
        foreach (var entry in section?.Entries ?? [])
        {
            var isNothing = SwitchedOffEntries.IsNothingGiven(entry.Value);
            if (!isNothing && entry.Value is not YamlMap)
            {
                root.Wrong(FindingCodes.WrongKind, entry.Value.Position, $"this must be a map ({string.Join(", ", keys.Keys)}), but is {entry.Value.Kind}");
            }

            var map = entry.Value as YamlMap ?? new YamlMap(entry.Value.Position, []);
            yield return new Entry(
                entry.Key, entry.Value, new MapReader(SwitchedOffEntries.Without(map, keys, lists), keys, _findings), SwitchedOffEntries.IsSwitchedOff(map, keys), !isNothing && entry.Value is not YamlMap);
        }
    }

    private Role ReadRole(Entry entry)
    {
        var reader = entry.Reader;
        var operations = (reader.TextList("call") ?? []).SelectMany(grant => FindOperations(reader, grant)).ToHashSet(StringComparer.Ordinal);
        Located<string>[] areas = [.. (reader.TextList("administer") ?? []).Select(static area => area with { Value = area.Value.ToLowerInvariant() })];
        foreach (var area in areas.Where(static area => !AdministrationArea.All.Contains(area.Value)))
        {
            reader.Wrong(
                FindingCodes.WrongChoice,
                area.Position,
                $"there is no area of administration '{Suggestion.Shown(area.Value)}'",
                Suggestion.Among(area.Value, "there are", AdministrationArea.All));
        }

        var allowed = areas.Select(static area => area.Value).ToHashSet(StringComparer.Ordinal);
        if (entry.IsWrong && _before?.Roles.GetValueOrDefault(entry.Name) is { } before)
        {
            string[] grants = [.. PartialEntries.GetTexts(entry.Value, "call")], named = [.. PartialEntries.GetTexts(entry.Value, "administer")];
            operations.UnionWith(_plan.Operations
                .Where(operation => before.Operations.Contains(operation.UniqueName)
                    && grants.Any(grant => grant == operation.Name || Grants.Covers(_plan, grant, operation)))
                .Select(static operation => operation.UniqueName));
            allowed.UnionWith(before.Areas.Where(area => Array.Exists(named, name => PartialEntries.IsMeant(name, area))));
        }

        return entry.IsOff ? new Role(entry.Name, new HashSet<string>(), new HashSet<string>()) : new Role(entry.Name, operations, allowed);
    }

    /// <summary>Finds the operations for <c>service.operation</c> or <c>service.*</c>.</summary>
    private IEnumerable<string> FindOperations(MapReader reader, Located<string> grant)
    {
        if (grant.Value == Grants.AllServices)
        {
            return _plan.Operations.Where(operation => Grants.Covers(_plan, grant.Value, operation)).Select(static one => one.UniqueName);
        }

        var parts = grant.Value.Split('.');
        var ofService = _plan.Operations.Where(operation => operation.Service == parts[0]).ToArray();
        if (parts.Length != 2)
        {
            reader.Wrong(FindingCodes.BadExpression, grant.Position, $"'{Suggestion.Shown(grant.Value)}' is no grant", "write service.operation, or service.* for all of a service");
        }
        else if (ofService.Length == 0)
        {
            _findings.Add(
                NoService,
                grant.Position,
                $"the composition exposes no service '{Suggestion.Shown(parts[0])}'",
                Suggestion.Among(parts[0], "it exposes", _plan.Operations.Select(static operation => operation.Service)));
        }
        else if (parts[1] != "*" && !ofService.Any(operation => operation.Name == parts[1]))
        {
            _findings.Add(
                NoOperation,
                grant.Position,
                $"service '{parts[0]}' has no operation '{Suggestion.Shown(parts[1])}'",
                Suggestion.Among(parts[1], "it has", ofService.Select(static operation => operation.Name)));
        }
        else
        {
            return ofService.Where(operation => Grants.Covers(_plan, grant.Value, operation)).Select(static one => one.UniqueName);
        }

        return [];
    }

    private void AddPrincipal(Entry entry, Dictionary<string, Role> roles)
    {
        var (name, reader) = (entry.Name, entry.Reader);
        var names = (reader.TextList("roles") ?? []).ToList();
        foreach (var role in names.Where(role => !roles.ContainsKey(role.Value)))
        {
            // If the role existed before, it was removed and this reference is left over. Otherwise it is misspelt.
            Action<FindingCode, Position, string, string> report = _before?.Roles.ContainsKey(role.Value) == true ? _findings.Add : reader.Wrong;
            report(FindingCodes.WrongChoice, role.Position, $"there is no role '{Suggestion.Shown(role.Value)}'", Suggestion.Among(role.Value, "there are", roles.Keys));
        }

        var keys = (reader.List("keys")?.Items ?? []).Select(item => (Reader: reader.Open(item, KeyKeys), IsOff: item is YamlMap map && SwitchedOffEntries.IsSwitchedOff(map, KeyKeys))).ToList();
        var subject = reader.Text("subject");
        var before = entry.IsWrong && !entry.IsOff ? _before?.FindPrincipal(name) : null;
        var given = PartialEntries.GetTexts(entry.Value, "roles").ToArray();
        var kept = before?.Roles.Select(static role => role.Name).Where(role => entry.Value is YamlList || Array.Exists(given, name => PartialEntries.IsMeant(name, role))) ?? [];
        var held = names.Select(static role => role.Value).Concat(kept).Distinct();
        var principal = new Principal(name, [.. held.Select(role => roles.GetValueOrDefault(role)).OfType<Role>()]);
        foreach (var key in keys.Where(static key => key.Reader is not null))
        {
            AddKey(principal, key.Reader!, entry.IsOff || key.IsOff);
        }

        var listed = PartialEntries.GetHashes(entry.Value).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var key in before is null ? [] : _before!.Keys.Where(key => key.Owner.Name == name && listed.Contains(Convert.ToHexString(key.Hash))))
        {
            _keys.TryAdd(Convert.ToHexString(key.Hash), key with { Owner = principal });
        }

        if (subject is not null && !_subjects.TryAdd(subject.Value, entry.IsOff ? null : principal))
        {
            reader.Wrong(FindingCodes.DefinedTwice, subject.Position, "another principal has this subject");
            var owner = _before?.Subjects.GetValueOrDefault(subject.Value)?.Name;
            _subjects[subject.Value] = owner == name ? principal : owner == _subjects[subject.Value]?.Name ? _subjects[subject.Value] : null;
        }
    }

    private void AddKey(Principal principal, MapReader entry, bool isOff)
    {
        if (entry.Has("sha256") && SwitchedOffEntries.IsEmpty(entry.Node("sha256")!))
        {
            return;
        }

        var expiry = ReadExpiry(entry);
        if (entry.Text("sha256", isRequired: true) is not { } given)
        {
            return;
        }

        var hash = given.Value.Trim();
        if (hash.Length != HashDigits || !hash.All(char.IsAsciiHexDigit))
        {
            // The value may be the key itself, so the message does not repeat it.
            entry.Wrong(FindingCodes.WrongKind, given.Position, "this is no SHA-256 of a key: it has 64 hexadecimal digits", "`csmr new-key` makes a key and its hash");
            return;
        }

        var bytes = Convert.FromHexString(hash);
        var before = _before?.FindKey(bytes);
        var end = isOff ? DateTimeOffset.MinValue
            : !entry.IsBroken ? expiry
            : before?.Owner.Name != principal.Name ? DateTimeOffset.MinValue
            : before.ExpiresAt < expiry ? before.ExpiresAt : expiry;
        var added = new ApiKey(bytes, end, principal);
        if (!_keys.TryAdd(hash, added) && _keys[hash].Owner.Name != principal.Name)
        {
            entry.Wrong(FindingCodes.DefinedTwice, given.Position, $"this key is listed already, of '{_keys[hash].Owner.Name}'", "a key is one principal's");
            _keys[hash] = before?.Owner.Name == principal.Name ? added : before?.Owner.Name == _keys[hash].Owner.Name ? _keys[hash] : added with { ExpiresAt = DateTimeOffset.MinValue };
        }
    }

    private static DateTimeOffset ReadExpiry(MapReader entry)
    {
        if (entry.Node("expires") is not { } node)
        {
            return DateTimeOffset.MaxValue;
        }

        if (node is YamlScalar { IsNull: false } scalar && KeyExpiry.Read(scalar.Text) is { } expiry)
        {
            return expiry;
        }

        var shown = node is YamlScalar other ? $"'{Suggestion.Shown(other.Text)}'" : $"this is {node.Kind} and";
        entry.Wrong(FindingCodes.WrongKind, node.Position, $"{shown} is no time", KeyExpiry.Remedy);
        return KeyExpiry.Guess((node as YamlScalar)?.Text ?? "");
    }

    private TokenValidator? ReadTokens(YamlMap map)
    {
        var section = new MapReader(SwitchedOffEntries.Without(map, TokenKeys, "issuer", "keys"), TokenKeys, _findings);
        var isMisspelt = section.IsBroken;
        var isOff = SwitchedOffEntries.IsSwitchedOff(map, TokenKeys) || (!isMisspelt && !(section.Has("issuer") && section.Has("audience") && section.Has("keys")));
        var before = isOff ? null : _before?.Tokens;
        var (issuer, audience, keys) = (section.Text("issuer", isRequired: true), section.Text("audience", isRequired: true), section.Text("keys", isRequired: true));
        var rolesClaim = section.Text("rolesClaim")?.Value;
        if (issuer is null || audience is null || keys is null || isMisspelt)
        {
            return before;
        }

        var isAddress = Uri.TryCreate(keys.Value, UriKind.Absolute, out var address) && !address.IsFile;
        if (isAddress && address!.Scheme != Uri.UriSchemeHttps && !(address.Scheme == Uri.UriSchemeHttp && address.IsLoopback))
        {
            section.Wrong(FindingCodes.WrongChoice, keys.Position, "the address of the token keys must be https://");
            return before;
        }

        var source = new TokenSettings(issuer.Value, audience.Value, isAddress ? address : null, isAddress ? null : ResolvePath(keys.Value), rolesClaim);
        try
        {
            // If the issuer is unchanged, its keys are kept and need not be fetched again.
            return before?.Source == source ? before : new TokenValidator(source, _onFailure);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or FormatException)
        {
            section.Wrong(FindingCodes.Unreadable, keys.Position, $"the token keys of '{Suggestion.Shown(keys.Value)}' cannot be used: {cause.Message.ReplaceLineEndings(" ")}");
            return before;
        }
    }

    /// <summary>Resolves the path of a file: relative to the access file, absolute, or as a file URL.</summary>
    private string ResolvePath(string keys) => Path.Combine(
        Path.GetDirectoryName(Path.GetFullPath(_file)) ?? "",
        keys.StartsWith("file:", StringComparison.OrdinalIgnoreCase) && Uri.TryCreate(keys, UriKind.Absolute, out var address) ? address.LocalPath : keys);

    /// <summary>A role or a principal in the file.</summary>
    /// <param name="Name">Its name.</param>
    /// <param name="Value">Its node in the file.</param>
    /// <param name="Reader">Reads its members.</param>
    /// <param name="IsOff">Whether an unknown key, such as <c>disabled</c>, switches it off.</param>
    /// <param name="IsNoMap">Whether the node is not a map.</param>
    private sealed record Entry(string Name, YamlNode Value, MapReader Reader, bool IsOff, bool IsNoMap)
    {
        public bool IsWrong => IsNoMap || Reader.IsBroken;
    }
}
