namespace GoQueue.Core.Peers;

/// <summary>
/// The transport for messages and calls between cluster nodes, which are addressed by id. The real implementation (framed connections) and
/// the simulated one pass the same contract tests (PeerTransportContract).
/// </summary>
/// <remarks>
/// A received message is verified to be intact and to come from the named node of this cluster. Within one channel of one link, messages
/// arrive in the order sent or not at all. Delivery is not guaranteed, and neither is order across channels or reconnects. All queues are
/// bounded, and a full queue rejects instead of blocking. All members are thread-safe. Handlers are called one at a time per link and
/// channel, so a blocking handler stalls only its own channel.
/// </remarks>
public interface IPeerTransport
{
    NodeId Self { get; }

    /// <summary>
    /// Returns the <see cref="FormatLevel"/> of a node, or null until a link to it has been established. Nodes in one process have the same
    /// level.
    /// </summary>
    byte? LevelOf(NodeId node) => FormatLevel.Newest;

    /// <summary>Returns whether a node keeps the cluster's format level from rising until an operator finalizes the upgrade.</summary>
    bool HoldsLevel(NodeId node) => false;

    /// <summary>
    /// Replaces the list of peers and their addresses. Links to removed nodes are closed without notifying observers. An entry for this
    /// node is ignored. A node that may have moved can be listed several times, most likely address first; the addresses are tried in turn.
    /// </summary>
    void SetPeers(IReadOnlyList<PeerAddress> peers);

    /// <summary>Reopens the link to a node, so that the calls in flight fail with OutcomeUnknown instead of waiting for a timeout.</summary>
    void Reconnect(NodeId node) { }

    /// <summary>
    /// Sends a one-way message and takes ownership of the caller's payload reference. Returns false if the message was dropped immediately,
    /// because there is no link or the channel's queue is full. The receiver drops a message whose kind has no handler.
    /// </summary>
    bool TrySend(NodeId to, PeerMessageKind kind, PeerChannel channel, SharedBuffer payload);

    /// <summary>
    /// Sends a request and waits for the reply, whose reference the caller owns. Takes ownership of the caller's payload reference. In
    /// addition to the remote handler's errors, the call can fail with Unreachable (not handled: there is no link, or no handler for this
    /// kind yet), Overloaded (not handled: a limit on either side was reached), OutcomeUnknown (the link failed after the request was
    /// sent), Timeout (no reply in time; may have been handled) or Internal (the remote handler threw).
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was cancelled. The request may have been handled.</exception>
    ValueTask<Result<SharedBuffer>> CallAsync(
        NodeId to,
        PeerMessageKind kind,
        PeerChannel channel,
        SharedBuffer payload,
        TimeSpan timeout,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Registers the single handler for a kind of message. It may be called while links are up; earlier messages of that kind are dropped.
    /// </summary>
    void OnMessage(PeerMessageKind kind, Action<PeerMessage> handler);

    /// <summary>
    /// Registers the single handler for a kind of call. Calls run concurrently once their handler awaits. The message is valid only while
    /// the handler runs, and the handler must reply within the caller's timeout.
    /// </summary>
    void OnCall(PeerMessageKind kind, Func<PeerMessage, CancellationToken, ValueTask<Result<PeerReply>>> handler);

    /// <summary>
    /// Registers an observer that is invoked for every link change, in order per peer. Several observers are allowed. A new observer is
    /// first notified of the latest change of each link, also if the link is down. Observers must not block.
    /// </summary>
    void OnLinkChange(Action<PeerLinkChange> observer);
}
