namespace GoQueue.Server.Peers.Protocol;

/// <summary>The messages of the cluster secret exchange. The numbers are part of the protocol, and no refusal reason has them.</summary>
internal enum SecretStep : ushort
{
    None = 0,

    /// <summary>From the listener: its nonce.</summary>
    Challenge = 0x101,

    /// <summary>From the caller: its nonce, then one MAC for each of its secrets.</summary>
    Response = 0x102,

    /// <summary>From the listener: a MAC with the secret that matched.</summary>
    Proof = 0x103,
}
