using GoQueue.Contracts.V1;

namespace GoQueue.Client.Transport;

/// <summary>
/// Detects that the configured address is a load balancer or a forwarded port, and that the nodes' advertised addresses are not reachable
/// from this process. The client then sends everything to the configured address (ADR 0082). Thread-safe.
/// </summary>
internal sealed class AdvertisedAddressProbe(GoQueueClientOptions options, ClusterCaller caller)
{
    /// <summary>How long the first metadata request waits for the probe. A slower probe continues in the background.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private Task? first;
    private long probedAt;

    /// <summary>Starts a probe if one is due, and waits briefly for the first result.</summary>
    public Task CheckAsync(GetMetadataResponse metadata)
    {
        lock (gate)
        {
            if (options.DirectConnection || metadata.Nodes.Count == 0)
            {
                return Task.CompletedTask;
            }

            if (first is null && caller.Nodes.IsAnyGiven(metadata.Nodes.Select(static node => node.Endpoint)))
            {
                first = Task.CompletedTask;
            }
            else if (first is null)
            {
                caller.Nodes.SetForwarding(true);
                first = Task.WhenAny(ProbeAsync(metadata, isFirst: true), Task.Delay(MaxWait, TimeProvider.System));
            }
            else if (caller.Nodes.IsForwarding && options.Time.GetElapsedTime(probedAt) >= Interval)
            {
                _ = ProbeAsync(metadata, isFirst: false);
            }

            return first;
        }
    }

    /// <summary>Ends forwarding as soon as one node responds at its advertised address. Never throws.</summary>
    private async Task ProbeAsync(GetMetadataResponse metadata, bool isFirst)
    {
        probedAt = options.Time.GetTimestamp();
        List<Task<bool>> probes = [.. metadata.Nodes.Select(node => RespondsAsync(node, metadata.ClusterId))];
        while (probes.Count > 0)
        {
            Task<bool> finished = await Task.WhenAny(probes).ConfigureAwait(false);
            probes.Remove(finished);
            if (await finished.ConfigureAwait(false))
            {
                caller.Nodes.SetForwarding(false);
                return;
            }
        }

        if (isFirst)
        {
            caller.Nodes.Log.Forwarding(options.Address);
        }
    }

    /// <summary>Compares the identity, because an advertised loopback address can belong to another broker on this machine.</summary>
    private async Task<bool> RespondsAsync(Node node, string clusterId)
    {
        if (caller.Nodes.AddressOf(node.Endpoint) is not { } address)
        {
            return false;
        }

        try
        {
            GetMetadataResponse response = await caller
                .CallAtAsync(address, "GetMetadata", new GetMetadataRequest(), GetMetadataResponse.Parser, CancellationToken.None)
                .ConfigureAwait(false);
            return response.Node == node.Id && response.ClusterId == clusterId;
        }
        catch (GoQueueException)
        {
            return false;
        }
    }
}
