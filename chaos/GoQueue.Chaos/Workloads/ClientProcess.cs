using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads;

/// <summary>
/// A logical client in the history, with at most one operation in flight. After an unknown outcome it switches to a new process number. Not
/// thread-safe.
/// </summary>
internal sealed class ClientProcess(IHistoryRecorder recorder)
{
    private int number = recorder.NewProcess();

    /// <summary>The message counter of the current process number, used in message IDs.</summary>
    private long messages;

    /// <summary>Returns a new message ID.</summary>
    public MessageId NextMessage() => new(number, messages++);

    public void Invoke(Operation operation, OperationValue value) => recorder.Invoke(number, operation, value);

    public void Ok(Operation operation, OperationValue value, string? node = null) => recorder.Ok(number, operation, value, node);

    /// <summary>Records an error as a definite failure or an unknown outcome, according to <c>Outcomes</c>.</summary>
    public void Refused(RequestChannel api, Operation operation, OperationValue value, ErrorCode code) =>
        Settle(Outcomes.Of(api, code), operation, value, ErrorCodes.Name(code));

    /// <summary>Records an error from its REST code name.</summary>
    public void Refused(RequestChannel api, Operation operation, OperationValue value, string code) =>
        Settle(Outcomes.Of(api, code), operation, value, code);

    /// <summary>Records an observation that has no request.</summary>
    public void Observe(Operation operation, OperationValue value) => recorder.Record(number, EventType.Ok, operation, value);

    /// <summary>Records an error from a REST response.</summary>
    public void Refused(RequestChannel api, Operation operation, OperationValue value, NodeRestResponse response) =>
        Settle(Outcomes.Of(api, response), operation, value, response.IsUnsent ? "NOT_CONNECTED" : response.Code);

    /// <summary>A transaction that certainly is not committed, and never will be.</summary>
    public void Aborted(TransactionValue value, ErrorCode code) =>
        recorder.Fail(number, Operation.Transaction, value, code == ErrorCode.None ? "aborted" : ErrorCodes.Name(code));

    /// <summary>Records an unknown outcome.</summary>
    public void Unknown(Operation operation, OperationValue value, string error) => Settle(EventType.Info, operation, value, error);

    /// <summary>Records an exception from the client library.</summary>
    public void Failed(RequestChannel api, Operation operation, OperationValue value, Exception failure)
    {
        if (failure is GoQueueException rejection)
        {
            Refused(api, operation, value, rejection.Code);
        }
        else
        {
            Settle(api == RequestChannel.Read ? EventType.Fail : EventType.Info, operation, value, failure.GetType().Name);
        }
    }

    /// <summary>Records an error that the caller has classified as <see cref="EventType.Fail"/> or <see cref="EventType.Info"/>.</summary>
    public void Settled(EventType type, Operation operation, OperationValue value, string error) => Settle(type, operation, value, error);

    private void Settle(EventType type, Operation operation, OperationValue value, string error)
    {
        if (type == EventType.Fail)
        {
            recorder.Fail(number, operation, value, error);
            return;
        }

        recorder.Info(number, operation, value, error);
        number = recorder.NewProcess();
        messages = 0;
    }
}
