using System.Reflection;

namespace Csmr.UserCode.Checks;

/// <summary>
/// The parts of .NET that give each replica the same result, and those that are known not to. The check warns of all others.
/// </summary>
/// <remarks>
/// In a list, <c>Math</c> is a type, <c>Int*</c> all types that begin so, and <c>Guid.New</c> all members that begin so. <c>*</c> is the
/// whole namespace, and <c>**</c> also those inside it. The longest entry that fits counts.
/// </remarks>
internal static class DotNetMembers
{
    private const string Crypto = "System.Security.Cryptography";

    private static readonly Type[] AllowedKinds = [typeof(Exception), typeof(Attribute), typeof(Delegate)];

    private static readonly (string Namespace, string Names)[] Allowed =
    [
        ("System", "Array ArraySegment Attribute BitConverter Boolean Buffer Byte Char CharEnumerator Convert DateOnly DateTime"),
        ("System", "DateTimeOffset Decimal Double Enum EventArgs FormattableString Guid Half Index Int* Lazy Math MathF Memory"),
        ("System", "MemoryExtensions Nullable Object Random Range ReadOnly* SByte SequencePosition Single Span String* TimeOnly TimeSpan"),
        ("System", "Tuple* UInt* Uri UriBuilder ValueTuple ValueType Version ICloneable IComparable IConvertible ICustomFormatter"),
        ("System", "IDisposable IEquatable IFormat* IObserv* IParsable IProgress ISpan* IUtf8* Console.Write GC.SuppressFinalize"),
        ("System", "GC.KeepAlive GC.Allocate DateTime.FromFileTimeUtc DateTime.ToFileTimeUtc DateOnly.ParseExact DateOnly.TryParseExact"),
        ("System", "Type Environment.get_CurrentManagedThreadId"),
        ("System.Buffers", "**"),
        ("System.Collections", "ArrayList BitArray Comparer DictionaryEntry I* Queue SortedList Stack StructuralComparisons"),
        ("System.Collections.Frozen", "*"),
        ("System.Collections.Generic", "*"),
        ("System.Collections.Immutable", "*"),
        ("System.Collections.ObjectModel", "*"),
        ("System.Collections.Specialized", "BitVector32 INotify* Name* Notify* OrderedDictionary StringCollection"),
        ("System.ComponentModel", "INotify* PropertyChang*"),
        ("System.ComponentModel.DataAnnotations", "*"),
        ("System.Diagnostics", "Debug Trace.Assert Trace.Fail Trace.Trace Trace.Write"),
        ("System.Drawing", "Point* Rectangle* Size*"),
        ("System.Formats.Asn1", "*"),
        ("System.Globalization", "Calendar CharUnicodeInfo CompareInfo CultureInfo.get_ CultureInfo.Clone DateTimeFormatInfo"),
        ("System.Globalization", "GregorianCalendar ISOWeek NumberFormatInfo StringInfo TextElementEnumerator TextInfo"),
        ("System.IO", "Binary* BufferedStream MemoryStream Stream* String* Text* Path.GetExtension Path.HasExtension Path.ChangeExtension"),
        ("System.Linq", "Enumerable IGrouping ILookup ImmutableArrayExtensions IOrderedEnumerable Lookup Queryable"),
        ("System.Linq.Expressions", "*"),
        ("System.Net", "IPAddress IPNetwork WebUtility"),
        ("System.Net.Mail", "MailAddress"),
        ("System.Numerics", "BigInteger BitOperations Complex I* TotalOrderIeee754Comparer"),
        ("System.Reflection", "CustomAttributeExtensions FieldInfo.get_ FieldInfo.GetValue FieldInfo.op_ MemberInfo PropertyInfo.get_"),
        ("System.Reflection", "PropertyInfo.op_ FieldInfo.GetFieldFromHandle MethodBase.GetMethodFromHandle"),
        ("System.Runtime.CompilerServices", "DefaultInterpolatedStringHandler FormattableStringFactory ITuple StrongBox"),
        ("System.Runtime.CompilerServices", "RuntimeHelpers.CreateSpan RuntimeHelpers.EnsureSufficient RuntimeHelpers.GetSubArray"),
        ("System.Runtime.CompilerServices", "RuntimeHelpers.InitializeArray RuntimeHelpers.IsReference"),
        ("System.Runtime.ExceptionServices", "ExceptionDispatchInfo"),
        ("System.Runtime.InteropServices", "CollectionsMarshal ImmutableCollectionsMarshal"),
        (Crypto, "AesCcm AesGcm CryptographicOperations CryptoStream DeriveBytes HashAlgorithm* HKDF HMAC* ICryptoTransform"),
        (Crypto, "IncrementalHash KeyedHashAlgorithm MD5 PemEncoding Rfc2898DeriveBytes SHA1 SHA256 SHA384 SHA512"),
        ("System.Text", "**"),
        ("System.Threading", "Interlocked Volatile"),
        ("System.Web", "HttpUtility"),
        ("System.Xml", "XmlConvert"),
        ("System.Xml.Linq", "*"),
    ];

    private static readonly (string Namespace, string Names, Cure Cure)[] Varying =
    [
        ("System", "DateTime.get_Now DateTime.get_UtcNow DateTime.get_Today DateTimeOffset.get_Now DateTimeOffset.get_UtcNow", Cures.Clock),
        ("System", "TimeProvider Environment.get_TickCount", Cures.Clock),
        ("System", "DateTime.ToLocalTime DateTime.ToUniversalTime DateTime.FromFileTime DateTime.ToFileTime", Cures.Zone),
        ("System", "DateTimeOffset.ToLocalTime DateTimeOffset.get_LocalDateTime DateTimeOffset.op_Implicit", Cures.Zone),
        ("System", "DateTime.IsDaylight DateTimeOffset.FromFileTime TimeZone*", Cures.Zone),
        ("System", "DateTime.Parse DateTime.TryParse DateTimeOffset.Parse DateTimeOffset.TryParse", Cures.TimeText),
        ("System", "DateOnly.Parse DateOnly.TryParse Convert.ToDateTime IConvertible.ToDateTime", Cures.TimeText),
        ("System", "Environment.get_NewLine", Cures.NewLine),
        ("System", "Guid.NewGuid Guid.CreateVersion7", Cures.Ids),
        ("System", "Random.get_Shared", Cures.Numbers),
        ("System", "HashCode", Cures.Hash),
        ("System", "AppContext AppDomain Console Environment GC.Get GC.CollectionCount OperatingSystem String.IsInterned", Cures.Outside),
        ("System", "RuntimeFieldHandle RuntimeMethodHandle RuntimeTypeHandle WeakReference", Cures.Outside),
        ("System", "Progress", Cures.Threads),
        ("System", "Type.InvokeMember", Cures.Hidden),
        ("System", "Exception.get_StackTrace Exception.get_TargetSite", Cures.Trace),
        ("System", "Delegate.CreateDelegate Type.GetType( DateTime.FromBinary DateTime.GetDateTimeFormats", Cures.Unknown),
        ("System.Buffers", "MemoryPool", Cures.Unknown),
        ("System.Collections", "Hashtable", Cures.Order),
        ("System.Collections.Concurrent", "*", Cures.Order),
        ("System.ComponentModel", "AsyncOperation* BackgroundWorker", Cures.Threads),
        ("System.Data", "**", Cures.Outside),
        ("System.Diagnostics", "Stopwatch Activity.get_StartTime Activity.get_Duration TraceEventCache", Cures.Clock),
        ("System.Diagnostics", "ActivityTraceId.CreateRandom ActivitySpanId.CreateRandom Activity.get_Id( Activity.get_RootId", Cures.Ids),
        ("System.Diagnostics", "Activity.get_TraceId Activity.get_SpanId", Cures.Ids),
        ("System.Diagnostics", "Debugger.get_IsAttached FileVersionInfo Process* StackFrame* StackTrace", Cures.Outside),
        ("System.Formats.Tar", "TarFile", Cures.Outside),
        ("System.Globalization", "CultureInfo RegionInfo", Cures.Culture),
        ("System.Globalization", "CultureInfo.get_Installed CultureInfo.get_DefaultThread CultureInfo.set_DefaultThread", Cures.Outside),
        ("System.Globalization", "CultureInfo.GetCultures RegionInfo.get_CurrentRegion", Cures.Outside),
        ("System.IO", "Directory* Drive* File* RandomAccess Path.Exists Path.GetTemp", Cures.Outside),
        ("System.IO", "Path.GetRandomFileName", Cures.Numbers),
        ("System.IO.Compression", "ZipFile*", Cures.Outside),
        ("System.IO.Enumeration", "FileSystemEn*", Cures.Outside),
        ("System.IO.IsolatedStorage", "*", Cures.Outside),
        ("System.IO.MemoryMappedFiles", "*", Cures.Outside),
        ("System.IO.Pipes", "*", Cures.Outside),
        ("System.Linq", "Enumerable.Shuffle Queryable.Shuffle AsyncEnumerable.Shuffle", Cures.Numbers),
        ("System.Linq", "Parallel*", Cures.Threads),
        ("System.Net", "**", Cures.Outside),
        ("System.Reflection", "MethodBase.Invoke MethodInvoker", Cures.Hidden),
        ("System.Reflection", "Assembly.get_Location Assembly.GetEntryAssembly Assembly.GetCallingAssembly Assembly.LoadF", Cures.Outside),
        ("System.Runtime", "GCSettings JitInfo MemoryFailPoint", Cures.Outside),
        ("System.Runtime.CompilerServices", "Async*", Cures.Threads),
        ("System.Runtime.InteropServices", "NativeLibrary PosixSignal* RuntimeEnvironment RuntimeInformation", Cures.Outside),
        ("System.Runtime.Loader", "*", Cures.Outside),
        ("System.Security.Claims", "ClaimsPrincipal.get_Current", Cures.Outside),
        ("System.Security.Principal", "Windows*", Cures.Outside),
        (Crypto, "RandomNumberGenerator RNGCryptoServiceProvider", Cures.Numbers),
        (Crypto, "DSA.Sign DSA.TrySign DSA.CreateSignature ECDsa.Sign ECDsa.TrySign ECAlgorithm.GenerateKey RSA.Encrypt", Cures.Secrets),
        (Crypto, "RSA.TryEncrypt SymmetricAlgorithm.Generate AsymmetricAlgorithm.ExportEncrypted", Cures.Secrets),
        (Crypto, "MLDsa.GenerateKey MLDsa.Sign MLKem.GenerateKey MLKem.Encapsulate SlhDsa.GenerateKey SlhDsa.Sign", Cures.Secrets),
        ($"{Crypto}.X509Certificates", "X509Chain X509Store X509Certificate2.Verify", Cures.Outside),
        ($"{Crypto}.X509Certificates", "CertificateRequest.CreateSelfSigned", Cures.Secrets),
        ($"{Crypto}.X509Certificates", "X509Certificate2.get_Not", Cures.Zone),
        ("System.Text", "Encoding.RegisterProvider Encoding.GetEncodings", Cures.Unknown),
        ("System.Threading", "**", Cures.Threads),
        ("System.Timers", "*", Cures.Threads),
        ("System.Transactions", "*", Cures.Outside),
        ("Microsoft.AspNetCore.DataProtection", "**", Cures.Secrets),
        ("Microsoft.AspNetCore.Identity", "PasswordHasher.HashPassword IPasswordHasher.HashPassword", Cures.Secrets),
        ("Microsoft.Extensions.Caching", "**", Cures.Outside),
        ("Microsoft.Extensions.Configuration", "EnvironmentVariablesExtensions", Cures.Outside),
        ("Microsoft.Extensions.FileProviders", "Physical*", Cures.Outside),
        ("Microsoft.Extensions.Internal", "SystemClock", Cures.Clock),
        ("Microsoft.VisualBasic", "DateAndTime.get_", Cures.Clock),
        ("Microsoft.VisualBasic", "VBMath", Cures.Numbers),
        ("Microsoft.VisualBasic", "FileSystem Interaction.Environ Interaction.Command", Cures.Outside),
        ("Microsoft.VisualBasic.FileIO", "FileSystem SpecialDirectories", Cures.Outside),
        ("Microsoft.Win32", "**", Cures.Outside),
    ];

    /// <summary>The beginnings of names, the longest first. A null allows the members.</summary>
    public static (string Start, Cure? Cure)[] Entries { get; } = ListEntries();

    /// <summary>Returns null if the member is allowed.</summary>
    public static Cure? FindCure(MethodBase member)
    {
        var name = Spell(member);
        var (start, cure) = Array.Find(Entries, entry => name.StartsWith(entry.Start, StringComparison.Ordinal));
        if (start is not null)
        {
            return cure;
        }

        return Array.Exists(AllowedKinds, member.DeclaringType!.IsAssignableTo) ? null : Cures.Unknown;
    }

    /// <summary>Spells a member as the entries do: <c>System:Math.Max(</c>. A nested type counts as its outer one.</summary>
    public static string Spell(MethodBase member)
    {
        var type = member.DeclaringType!;
        while (type.DeclaringType is { } outer)
        {
            type = outer;
        }

        return $"{type.Namespace}:{CodeNames.Of(type)}.{member.Name}(";
    }

    private static (string Start, Cure? Cure)[] ListEntries()
    {
        var entries = new List<(string Start, Cure? Cure)>();
        Array.ForEach(Allowed, list => Add(list.Namespace, list.Names, cure: null));
        Array.ForEach(Varying, list => Add(list.Namespace, list.Names, list.Cure));
        return [.. entries.OrderByDescending(static entry => entry.Start.Length)];

        void Add(string space, string names, Cure? cure)
        {
            foreach (var name in names.Split(' '))
            {
                var isType = !name.Contains('.') && !name.Contains('*');
                entries.Add(($"{space}:{name.TrimEnd('*')}{(isType ? "." : "")}", cure));
                entries.AddRange(name == "**" ? [($"{space}.", cure)] : []);
            }
        }
    }
}
