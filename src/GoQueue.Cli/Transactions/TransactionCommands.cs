using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Plans;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Transactions;

/// <summary><c>goqueue txn</c>.</summary>
internal static class TransactionCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command txn = tree.AddGroup(
            null,
            new Command("txn", "List, inspect and abort open transactions."),
            new CommandText(
                "Read-committed consumers stop at the first message of an open transaction. The broker aborts a transaction that exceeds "
                    + "its timeout (default: one minute)."
            )
        );
        tree.Add(
            txn,
            new Command("list", "List open transactions, oldest first."),
            new CommandText("The outcome of a committing or aborting transaction is final, but some partitions have not applied it yet."),
            session =>
                session.WithClientAsync(async client =>
                {
                    session.Results.Write(TransactionResult.OfMany(await client.Transactions.ListAsync(session.Cancel)));
                    return ExitCode.Ok;
                })
        );
        AddDescribe(tree, txn);
        AddAbort(tree, txn);
    }

    private static Argument<string> Id() => new("id") { Description = "Transactional ID, as shown by `goqueue txn list`." };

    private static void AddDescribe(CommandTree tree, Command txn)
    {
        Argument<string> id = Id();
        tree.Add(
            txn,
            new Command("describe", "Show a transaction, its partitions, their last stable offsets and the number of blocked messages.")
            {
                id,
            },
            new CommandText(
                "Messages after a partition's last stable offset can also be blocked by another transaction; see `goqueue txn list`.",
                ("goqueue txn describe billing-1", "show the client and age of a transaction, and the messages that it blocks")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    session.Results.Write(
                        TransactionResult.OfOne(await client.Transactions.DescribeAsync(session.Get(id), session.Cancel))
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddAbort(CommandTree tree, Command txn)
    {
        Argument<string> id = Id();
        Command command = new("abort", "Abort an open transaction. Its client receives an error on its next request.") { id };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            txn,
            command,
            new CommandText(
                "The transaction has no effect, and the messages that it blocked become readable.",
                ("goqueue txn abort billing-1", "unblock consumers without waiting for the timeout")
            ),
            session =>
                session.WithClientAsync(client =>
                    plans.RunAsync(
                        session,
                        new TransactionsCancelRequest { TransactionalId = session.Get(id) },
                        client.Transactions.AbortAsync,
                        _ => session.Notices.Info($"transaction {session.Get(id)} aborted")
                    )
                )
        );
    }
}
