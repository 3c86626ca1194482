using GoQueue.Core;

namespace GoQueue.Metadata.Tenants;

/// <summary>The metadata of one tenant.</summary>
public sealed record TenantImage(string Name, UnixMillis Created);
