using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Csmr.Comparing;

/// <summary>This build cannot read a payload that has waited. A task hub knows the name of this class, and lets the work wait.</summary>
[SuppressMessage("Design", "CA1032", Justification = "It always has a message.")]
[SuppressMessage("Design", "CA1064", Justification = "Users catch its base class.")]
internal sealed class PayloadMisfitException(string message) : JsonException(message);
