using Csmr.Comparing;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>Writes an entity after a method, and decides whether a value that would not come back fails the call.</summary>
internal static class ExactWrite
{
    /// <summary>Returns null if the call must fail.</summary>
    public static EntityBytes? Write(EntityType type, object entity, bool isStrict, out ValueLoss? loss)
    {
        var state = type.Exact.Write(entity, mayLend: isStrict, out loss);
        if (state is null || loss is null)
        {
            return state;
        }

        if (isStrict || (loss.Kind == LossKind.Comparer && !CouldBeWrittenEarlier(type, entity)))
        {
            return null;
        }

        type.WarnOnce(loss);
        return state;
    }

    // A group from below level 9 goes on with what it could store there, and with nothing more.
    private static bool CouldBeWrittenEarlier(EntityType type, object entity)
    {
        try
        {
            type.State.Write(entity);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}
