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

    private static readonly (string Namespace, string Names, Advice Advice)[] Varying =
    [
        ("System", "DateTime.get_Now DateTime.get_UtcNow DateTime.get_Today DateTimeOffset.get_Now DateTimeOffset.get_UtcNow",
            KnownAdvice.Clock),
        ("System", "TimeProvider Environment.get_TickCount", KnownAdvice.Clock),
        ("System", "DateTime.ToLocalTime DateTime.ToUniversalTime DateTime.FromFileTime DateTime.ToFileTime", KnownAdvice.Zone),
        ("System", "DateTimeOffset.ToLocalTime DateTimeOffset.get_LocalDateTime DateTimeOffset.op_Implicit", KnownAdvice.Zone),
        ("System", "DateTime.IsDaylight DateTimeOffset.FromFileTime TimeZone*", KnownAdvice.Zone),
        ("System", "DateTime.Parse DateTime.TryParse DateTimeOffset.Parse DateTimeOffset.TryParse", KnownAdvice.TimeText),
        ("System", "DateOnly.Parse DateOnly.TryParse Convert.ToDateTime IConvertible.ToDateTime", KnownAdvice.TimeText),
        ("System", "Environment.get_NewLine", KnownAdvice.NewLine),
        ("System", "Guid.NewGuid Guid.CreateVersion7", KnownAdvice.Ids),
        ("System", "Random.get_Shared", KnownAdvice.Numbers),
        ("System", "HashCode", KnownAdvice.Hash),
        ("System", "AppContext AppDomain Console Environment GC.Get GC.CollectionCount OperatingSystem String.IsInterned",
            KnownAdvice.Outside),
        ("System", "RuntimeFieldHandle RuntimeMethodHandle RuntimeTypeHandle WeakReference", KnownAdvice.Outside),
        ("System", "Progress", KnownAdvice.Threads),
        ("System", "Type.InvokeMember", KnownAdvice.Hidden),
        ("System", "Exception.get_StackTrace Exception.get_TargetSite", KnownAdvice.Trace),
        ("System", "Delegate.CreateDelegate Type.GetType( DateTime.FromBinary DateTime.GetDateTimeFormats", KnownAdvice.Unknown),
        ("System.Buffers", "MemoryPool", KnownAdvice.Unknown),
        ("System.Collections", "Hashtable", KnownAdvice.Order),
        ("System.Collections.Concurrent", "*", KnownAdvice.Order),
        ("System.ComponentModel", "AsyncOperation* BackgroundWorker", KnownAdvice.Threads),
        ("System.Data", "**", KnownAdvice.Outside),
        ("System.Diagnostics", "Stopwatch Activity.get_StartTime Activity.get_Duration TraceEventCache", KnownAdvice.Clock),
        ("System.Diagnostics", "ActivityTraceId.CreateRandom ActivitySpanId.CreateRandom Activity.get_Id( Activity.get_RootId",
            KnownAdvice.Ids),
        ("System.Diagnostics", "Activity.get_TraceId Activity.get_SpanId", KnownAdvice.Ids),
        ("System.Diagnostics", "Debugger.get_IsAttached FileVersionInfo Process* StackFrame* StackTrace", KnownAdvice.Outside),
        ("System.Formats.Tar", "TarFile", KnownAdvice.Outside),
        ("System.Globalization", "CultureInfo RegionInfo", KnownAdvice.Culture),
        ("System.Globalization", "CultureInfo.get_Installed CultureInfo.get_DefaultThread CultureInfo.set_DefaultThread",
            KnownAdvice.Outside),
        ("System.Globalization", "CultureInfo.GetCultures RegionInfo.get_CurrentRegion", KnownAdvice.Outside),
        ("System.IO", "Directory* Drive* File* RandomAccess Path.Exists Path.GetTemp", KnownAdvice.Outside),
        ("System.IO", "Path.GetRandomFileName", KnownAdvice.Numbers),
        ("System.IO.Compression", "ZipFile*", KnownAdvice.Outside),
        ("System.IO.Enumeration", "FileSystemEn*", KnownAdvice.Outside),
        ("System.IO.IsolatedStorage", "*", KnownAdvice.Outside),
        ("System.IO.MemoryMappedFiles", "*", KnownAdvice.Outside),
        ("System.IO.Pipes", "*", KnownAdvice.Outside),
        ("System.Linq", "Enumerable.Shuffle Queryable.Shuffle AsyncEnumerable.Shuffle", KnownAdvice.Numbers),
        ("System.Linq", "Parallel*", KnownAdvice.Threads),
        ("System.Net", "**", KnownAdvice.Outside),
        ("System.Reflection", "MethodBase.Invoke MethodInvoker", KnownAdvice.Hidden),
        ("System.Reflection", "Assembly.get_Location Assembly.GetEntryAssembly Assembly.GetCallingAssembly Assembly.LoadF",
            KnownAdvice.Outside),
        ("System.Runtime", "GCSettings JitInfo MemoryFailPoint", KnownAdvice.Outside),
        ("System.Runtime.CompilerServices", "Async*", KnownAdvice.Threads),
        ("System.Runtime.InteropServices", "NativeLibrary PosixSignal* RuntimeEnvironment RuntimeInformation", KnownAdvice.Outside),
        ("System.Runtime.Loader", "*", KnownAdvice.Outside),
        ("System.Security.Claims", "ClaimsPrincipal.get_Current", KnownAdvice.Outside),
        ("System.Security.Principal", "Windows*", KnownAdvice.Outside),
        (Crypto, "RandomNumberGenerator RNGCryptoServiceProvider", KnownAdvice.Numbers),
        (Crypto, "DSA.Sign DSA.TrySign DSA.CreateSignature ECDsa.Sign ECDsa.TrySign ECAlgorithm.GenerateKey RSA.Encrypt",
            KnownAdvice.Secrets),
        (Crypto, "RSA.TryEncrypt SymmetricAlgorithm.Generate AsymmetricAlgorithm.ExportEncrypted", KnownAdvice.Secrets),
        (Crypto, "MLDsa.GenerateKey MLDsa.Sign MLKem.GenerateKey MLKem.Encapsulate SlhDsa.GenerateKey SlhDsa.Sign", KnownAdvice.Secrets),
        ($"{Crypto}.X509Certificates", "X509Chain X509Store X509Certificate2.Verify", KnownAdvice.Outside),
        ($"{Crypto}.X509Certificates", "CertificateRequest.CreateSelfSigned", KnownAdvice.Secrets),
        ($"{Crypto}.X509Certificates", "X509Certificate2.get_Not", KnownAdvice.Zone),
        ("System.Text", "Encoding.RegisterProvider Encoding.GetEncodings", KnownAdvice.Unknown),
        ("System.Threading", "**", KnownAdvice.Threads),
        ("System.Timers", "*", KnownAdvice.Threads),
        ("System.Transactions", "*", KnownAdvice.Outside),
        ("Microsoft.AspNetCore.DataProtection", "**", KnownAdvice.Secrets),
        ("Microsoft.AspNetCore.Identity", "PasswordHasher.HashPassword IPasswordHasher.HashPassword", KnownAdvice.Secrets),
        ("Microsoft.Extensions.Caching", "**", KnownAdvice.Outside),
        ("Microsoft.Extensions.Configuration", "EnvironmentVariablesExtensions", KnownAdvice.Outside),
        ("Microsoft.Extensions.FileProviders", "Physical*", KnownAdvice.Outside),
        ("Microsoft.Extensions.Internal", "SystemClock", KnownAdvice.Clock),
        ("Microsoft.VisualBasic", "DateAndTime.get_", KnownAdvice.Clock),
        ("Microsoft.VisualBasic", "VBMath", KnownAdvice.Numbers),
        ("Microsoft.VisualBasic", "FileSystem Interaction.Environ Interaction.Command", KnownAdvice.Outside),
        ("Microsoft.VisualBasic.FileIO", "FileSystem SpecialDirectories", KnownAdvice.Outside),
        ("Microsoft.Win32", "**", KnownAdvice.Outside),
    ];

    /// <summary>The beginnings of names, the longest first. A null allows the members.</summary>
    public static (string Start, Advice? Advice)[] Entries { get; } = ListEntries();

    /// <summary>Returns null if the member is allowed.</summary>
    public static Advice? FindAdvice(MethodBase member)
    {
        var name = Spell(member);
        var (start, advice) = Array.Find(Entries, entry => name.StartsWith(entry.Start, StringComparison.Ordinal));
        if (start is not null)
        {
            return advice;
        }

        return Array.Exists(AllowedKinds, member.DeclaringType!.IsAssignableTo) ? null : KnownAdvice.Unknown;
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

    private static (string Start, Advice? Advice)[] ListEntries()
    {
        var entries = new List<(string Start, Advice? Advice)>();
        Array.ForEach(Allowed, list => Add(list.Namespace, list.Names, advice: null));
        Array.ForEach(Varying, list => Add(list.Namespace, list.Names, list.Advice));
        return [.. entries.OrderByDescending(static entry => entry.Start.Length)];

        void Add(string space, string names, Advice? advice)
        {
            foreach (var name in names.Split(' '))
            {
                var isType = !name.Contains('.') && !name.Contains('*');
                entries.Add(($"{space}:{name.TrimEnd('*')}{(isType ? "." : "")}", advice));
                if (name == "**")
                {
                    entries.Add(($"{space}.", advice));
                }
            }
        }
    }
}
