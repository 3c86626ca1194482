using GoQueue.Client.Telemetry;

namespace GoQueue.Client.Transport;

/// <summary>
/// The bootstrap and discovered nodes. An unresponsive node moves to the end of the preference order and gets a circuit breaker for callers
/// that prefer that node (ADR 0047). Thread-safe.
/// </summary>
internal sealed class ClusterNodes(GoQueueClientOptions options, IReadOnlyList<Uri> given)
{
    private readonly Lock gate = new();
    private volatile Known entry = new([], [], [.. given]);
    private volatile Uri[]? forwarding = options.DirectConnection ? [.. given.Select(ForwardingAddress.Of)] : null; // by preference
    private volatile Circuit[] circuits = []; // nodes that did not respond to their last request

    public ClientLog Log { get; } = new(options);

    /// <summary>The preferred address for requests that any node can serve.</summary>
    public Uri Any => (forwarding ?? entry.InLine)[0];

    /// <summary>Addresses known.</summary>
    public int Count => (forwarding ?? entry.InLine).Length;

    /// <summary>Whether all requests go to the configured addresses instead of the advertised ones.</summary>
    public bool IsForwarding => forwarding is not null;

    /// <summary>Whether another node may serve a request that an unresponsive node holds up.</summary>
    public bool HasAlternative => entry.ById.Count > 1 || given.Count > 1;

    /// <summary>Returns whether the endpoints are distinct and include a configured address.</summary>
    public bool IsAnyGiven(IEnumerable<string> endpoints)
    {
        Uri[] advertised = [.. endpoints.Select(AddressOf).OfType<Uri>()];
        return advertised.Distinct().Count() == advertised.Length && advertised.Intersect(given).Any();
    }

    public void SetForwarding(bool isOn)
    {
        lock (gate)
        {
            forwarding = isOn ? [.. entry.InLine.Intersect(given).Select(ForwardingAddress.Of)] : null;
        }
    }

    /// <summary>Returns the address for a node's partitions, or null if it is unknown.</summary>
    public Uri? Find(string node) => forwarding is { } addresses ? addresses[0] : entry.ById.GetValueOrDefault(node);

    /// <summary>Returns a node's rack, or null if it reported none.</summary>
    public string? RackOf(string node) => entry.Racks.GetValueOrDefault(node);

    /// <summary>Replaces the node list. The bootstrap addresses are kept as a last resort.</summary>
    public void Learn(IEnumerable<(string Node, string Endpoint, string Rack)> nodes)
    {
        lock (gate)
        {
            Dictionary<string, Uri> byId = new(StringComparer.Ordinal);
            Dictionary<string, string> racks = new(StringComparer.Ordinal);
            foreach ((string node, string endpoint, string rack) in nodes)
            {
                if (rack.Length > 0)
                {
                    racks[node] = rack;
                }

                if (AddressOf(endpoint) is { } address)
                {
                    byId[node] = address;
                }
            }

            if (byId.Count == 0 || (AreSame(byId, entry.ById) && AreSame(racks, entry.Racks)))
            {
                return;
            }

            // Keep the existing order, which reflects past failures.
            Uri[] wanted = [.. byId.Values.Concat(given).Distinct()];
            entry = new Known(byId, racks, [.. entry.InLine.Intersect(wanted), .. wanted.Except(entry.InLine)]);
            circuits = [.. circuits.Where(one => wanted.Contains(one.Address) || ForwardingAddress.Matches(one.Address))];
        }
    }

    /// <summary>Adds or updates one node that a response names. Returns an address that reaches only that node.</summary>
    public Uri? Learn(string node, string endpoint)
    {
        if (AddressOf(endpoint) is not { } address)
        {
            return entry.ById.GetValueOrDefault(node);
        }

        lock (gate)
        {
            if (entry.ById.GetValueOrDefault(node) != address)
            {
                entry = entry with
                {
                    ById = new Dictionary<string, Uri>(entry.ById, StringComparer.Ordinal) { [node] = address },
                    InLine = [.. entry.InLine.Union([address])],
                };
            }
        }

        return address;
    }

    /// <summary>
    /// Returns whether the node's circuit breaker allows a request that another node could also serve. After the backoff, one caller may
    /// probe the node, and the others may follow once it responds. Costs one check while all nodes are healthy.
    /// </summary>
    public bool MayTry(Uri address)
    {
        if (circuits.Length == 0)
        {
            return true;
        }

        lock (gate)
        {
            int at = Array.FindIndex(circuits, one => one.Address == address);
            if (at < 0)
            {
                return true;
            }

            Circuit circuit = circuits[at];
            if (options.Time.GetTimestamp() < circuit.OpenUntil)
            {
                return false;
            }

            // in case the probe's outcome is never reported
            circuits = [.. circuits[..at], circuit with { OpenUntil = After(options.RetryBackoffMax) }, .. circuits[(at + 1)..]];
            return true;
        }
    }

    /// <summary>Records a response and closes the address's circuit breaker.</summary>
    public void Responded(Uri address)
    {
        if (circuits.Length > 0)
        {
            bool wasOpen;
            lock (gate)
            {
                wasOpen = Array.Exists(circuits, one => one.Address == address);
                circuits = [.. circuits.Where(one => one.Address != address)];
            }

            if (wasOpen)
            {
                Log.ConnectionRestored(address.Authority);
            }
        }
    }

    /// <summary>Records a missing response and opens the address's circuit breaker.</summary>
    public void Failed(Uri address)
    {
        int failures;
        lock (gate)
        {
            failures = 1 + (circuits.FirstOrDefault(one => one.Address == address)?.Failures ?? 0);
            circuits =
            [
                .. circuits.Where(one => one.Address != address),
                new Circuit(address, failures, After(Backoff.After(failures, options))),
            ];
            Demote(address);
        }

        if (failures == 1)
        {
            Log.ConnectionLost(address.Authority);
        }
    }

    /// <summary>Moves an address to the end of the preference order.</summary>
    public void Demote(Uri address)
    {
        lock (gate)
        {
            Uri[] line = entry.InLine;
            if (line.Length > 1 && line.Contains(address))
            {
                entry = entry with { InLine = [.. line.Where(other => other != address), address] };
            }

            if (forwarding is { } addresses && addresses.Contains(address))
            {
                forwarding = [.. addresses.Where(other => other != address), address];
            }
        }
    }

    /// <summary>Builds a node's URI with the bootstrap scheme, because nodes do not advertise whether they use TLS.</summary>
    public Uri? AddressOf(string endpoint) =>
        endpoint.Length > 0 && Uri.TryCreate($"{given[0].Scheme}://{endpoint}", UriKind.Absolute, out Uri? address) ? address : null;

    private static bool AreSame<T>(Dictionary<string, T> one, Dictionary<string, T> other)
        where T : class =>
        one.Count == other.Count && one.All(pair => other.TryGetValue(pair.Key, out T? value) && value.Equals(pair.Value));

    private long After(TimeSpan pause) => options.Time.GetTimestamp() + (long)(pause.TotalSeconds * options.Time.TimestampFrequency);

    private sealed record Circuit(Uri Address, int Failures, long OpenUntil);

    private sealed record Known(Dictionary<string, Uri> ById, Dictionary<string, string> Racks, Uri[] InLine);
}
