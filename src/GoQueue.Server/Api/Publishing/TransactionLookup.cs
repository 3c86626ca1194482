using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Publishing;

/// <summary>Resolves the transaction that a write names.</summary>
internal sealed class TransactionLookup(BrokerPorts broker)
{
    /// <summary>Validates the transaction and returns its producer identity, or null for a non-transactional call.</summary>
    /// <exception cref="RpcException">The transaction does not exist or has ended.</exception>
    public async ValueTask<ProducerIdentity?> EnterAsync(V1.Transaction? named, CancellationToken cancellationToken)
    {
        if (named is null)
        {
            return null;
        }

        TransactionReference transaction = ToReference(named);
        (await broker.Api.Transactions.CheckAsync(transaction, cancellationToken)).OrThrowRpc();
        return transaction.Producer;
    }

    public static TransactionReference ToReference(V1.Transaction? named) =>
        named is null
            ? throw GrpcErrors.Of(ErrorCode.InvalidArgument, "the call specifies no transaction; begin one first")
            : new TransactionReference(
                named.TransactionalId,
                new ProducerIdentity(new ProducerId(named.ProducerId), (short)Math.Clamp(named.Epoch, -1, short.MaxValue))
            );
}
