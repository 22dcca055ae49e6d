namespace Csmr.Replication.Machine;

/// <summary>What the leader of a shared group has found out about one service, before a switch of builds.</summary>
/// <param name="Misfit">Why its data would not fit the next build; null if they would. It counts only if the service has had data.</param>
/// <param name="Description">If the next build lacks the service: the description of its class, for the day on which it returns.</param>
public sealed record ServiceSwitch(string Service, string? Misfit, ReadOnlyMemory<byte> Description = default)
{
    internal static Value Pack(IReadOnlyList<ServiceSwitch> services)
    {
        var writer = new WireWriter();
        writer.VarUInt((uint)services.Count);
        foreach (var (service, misfit, description) in services)
        {
            writer.String(service);
            writer.String(misfit ?? "");
            writer.Bytes(description.Span);
        }

        return Value.OfJson(writer.ToArray());
    }

    internal static ServiceSwitch[] Read(Value packed)
    {
        if (packed.IsNull)
        {
            return [];
        }

        var reader = new WireReader(packed.AsJson());
        var services = new ServiceSwitch[reader.Count(3)];
        for (var i = 0; i < services.Length; i++)
        {
            services[i] = new ServiceSwitch(reader.String(), reader.String() is { Length: > 0 } misfit ? misfit : null, reader.Bytes());
        }

        return services;
    }
}
