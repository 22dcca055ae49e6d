using Csmr.Hosting.Options;
using Csmr.Hosting.Postgres;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Where the database is, in the forms that people have at hand.</summary>
public sealed class ConnectionStringTests
{
    [Theory]
    [InlineData("Host=db;Port=5433;Username=me;Password=\"a;b@c\";Database=csmr;SSL Mode=Require")]
    [InlineData("postgres://me:a%3Bb%40c@db:5433/csmr?sslmode=require")]
    [InlineData(" jdbc:postgresql://db:5433/csmr?user=me&password=a%3Bb%40c&sslmode=require\n")]
    [InlineData("postgresql+asyncpg://me:a%3Bb%40c@db:5433/csmr?sslmode=require")]
    [InlineData("export DATABASE_URL=postgres://me:a%3Bb%40c@db:5433/csmr?sslmode=require")]
    [InlineData("Data Source=db;Port=5433;User ID=me;Pwd=\"a;b@c\";Initial Catalog=csmr;SslMode=require")]
    [InlineData("PostgreSQL://db:5433/csmr?user=me&password=a%3Bb%40c&sslmode=require")]
    public void Read_UsualForms_SayTheSame(string text)
    {
        var read = ConnectionStringParser.Read(text);
        Assert.Equal(("db", 5433, "me", "a;b@c", "csmr", "Require"), (read.Host, read.Port, read.Username, read.Password, read.Database, read.SslMode.ToString()));
    }

    [Fact]
    public void Read_SettingsOfAnAddress_AreTakenByTheirNamesInPostgres()
    {
        var read = ConnectionStringParser.Read("postgresql://[::1]/csmr?connect_timeout=7&sslmode=verify-full&sslrootcert=/ca.crt&application_name=a%20b");
        Assert.Equal(("::1", 5432, 7, "VerifyFull", "/ca.crt", "a b"), (read.Host!.Trim('[', ']'), read.Port, read.Timeout, read.SslMode.ToString(), read.RootCertificate, read.ApplicationName));
    }

    /// <summary>A cluster of PostgreSQL has several hosts, and one on the same machine may have a socket.</summary>
    [Theory]
    [InlineData("postgres://me:secret@db1:5433,db2/csmr?target_session_attrs=read-write", "db1:5433,db2")]
    [InlineData("Host=db1:5433,db2;Username=me;Password=secret;Database=csmr;SSL Mode=verify-full", "db1:5433,db2")]
    [InlineData("postgresql:///csmr?host=/var/run/postgresql&user=me&password=secret", "/var/run/postgresql")]
    public void Read_OtherHosts_AreKept(string text, string hosts)
    {
        var read = ConnectionStringParser.Read(text);
        Assert.Equal((hosts, "me", "secret", "csmr"), (read.Host, read.Username, read.Password, read.Database));
    }

    /// <summary>What is wrong is told, and no part of the password.</summary>
    [Theory]
    [InlineData("Host=db;Password=se;cret;Database=csmr", "into quotes")]
    [InlineData("Host=db;Usr=me;Password=secret", "'usr' in it is unknown")]
    [InlineData("host=db port=5432 dbname=csmr user=me password=secret", "separate its parts by semicolons")]
    [InlineData("postgres://me:se/cret@db/csmr", "%2F")]
    [InlineData("postgres://me:secret@db/csmr?pool=3", "'pool' in the address")]
    [InlineData("postgres://me:secret@db/csmr?sslmode=maybe", "'sslmode' in the address")]
    [InlineData("secret", "examples: 'Host=")]
    public void Read_WrongText_IsRefusedWithoutItsValues(string text, string reason)
    {
        var refused = Assert.Throws<StartException>(() => ConnectionStringParser.Read(text));
        Assert.Contains(reason, refused.Message, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("cret", refused.Message, StringComparison.Ordinal);
    }
}
