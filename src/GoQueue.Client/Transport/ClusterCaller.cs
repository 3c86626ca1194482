using System.Collections.Concurrent;
using Google.Protobuf;
using GoQueue.Core;

namespace GoQueue.Client.Transport;

/// <summary>
/// Sends unary calls to any node, which forwards them to the leader if needed. Fails over from an unreachable, stopping or isolated node,
/// unless that could duplicate the operation.
/// </summary>
internal sealed class ClusterCaller(GoQueueClientOptions options, ClusterNodes nodes) : IDisposable
{
    private readonly ConcurrentDictionary<(Uri Address, bool FailsFast), GrpcChannel> channels = new();
    private volatile Uri? lastResponsive;

    public ClusterNodes Nodes => nodes;

    public ClusterLevel Level => field ??= new ClusterLevel(this, options.Time);

    /// <param name="method">Name of the method.</param>
    /// <param name="request">The request.</param>
    /// <param name="parser">The response parser.</param>
    /// <param name="isRepeatable">Whether the call is idempotent. If not, it fails over only when it certainly reached no node.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="GoQueueException">The call was rejected, timed out or reached no node.</exception>
    public async Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        bool isRepeatable,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse>
    {
        await Level.RequireAsync(request, cancellationToken).ConfigureAwait(false);
        if (!isRepeatable && nodes.HasAlternative && nodes.Any != lastResponsive)
        {
            // A frozen node accepts connections, and this call cannot fail over once it is sent. The lookup can.
            await Level.LookUpAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        for (int tries = 1; ; tries++)
        {
            Uri address = nodes.Any;
            try
            {
                TResponse response = await ChannelTo(address, isRepeatable && nodes.HasAlternative)
                    .CallAsync(method, request, parser, cancellationToken)
                    .ConfigureAwait(false);
                nodes.Responded(address);
                lastResponsive = address;
                return response;
            }
            catch (GoQueueException failure) when (failure.Code is ErrorCode.Unreachable or ErrorCode.ShuttingDown or ErrorCode.Timeout)
            {
                nodes.Failed(address);
                bool isHarmless = isRepeatable
                    ? failure.Code != ErrorCode.Timeout
                    : failure.Code == ErrorCode.ShuttingDown || GrpcChannel.NeverConnected(failure);
                if (!isHarmless || tries >= nodes.Count)
                {
                    throw;
                }
            }
            catch (GoQueueException failure) when (failure.Code == ErrorCode.MetadataUnavailable && tries < nodes.Count)
            {
                nodes.Demote(address); // the call had no effect, and another node may reach the quorum
            }
            catch (GoQueueException failure) when (ClusterLevel.IsUnknownMethod(failure))
            {
                throw new GoQueueException(
                    failure.Code,
                    $"{failure.Detail}; {ClusterFeature.OfUnknownMethod(request).Unsupported().Detail}",
                    failure
                );
            }
        }
    }

    /// <summary>Sends a call to one address, without failover.</summary>
    public Task<TResponse> CallAtAsync<TResponse>(
        Uri address,
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> => ChannelTo(address, failsFast: false).CallAsync(method, request, parser, cancellationToken);

    public void Dispose()
    {
        foreach (GrpcChannel channel in channels.Values)
        {
            channel.Dispose();
        }
    }

    private GrpcChannel ChannelTo(Uri address, bool failsFast) =>
        channels.GetOrAdd((address, failsFast), static (key, options) => new GrpcChannel(options, key.Address, key.FailsFast), options);
}
