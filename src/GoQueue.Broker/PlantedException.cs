namespace GoQueue.Broker;

/// <summary>Thrown on purpose, by a test or a deliberate bug. The check for unobserved exceptions ignores this type by name.</summary>
internal sealed class PlantedException() : InvalidOperationException("a test planted this exception");
