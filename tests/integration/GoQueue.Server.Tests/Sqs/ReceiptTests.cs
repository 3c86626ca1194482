namespace GoQueue.Server.Tests.Sqs;

/// <summary>Visibility timeouts, receive counts and late receipts in standard queues.</summary>
public sealed class ReceiptTests(SqsNode node) : IClassFixture<SqsNode>
{
    private const string Invalid = "InvalidParameterValue";

    private SqsClient Sqs => node.Client;

    [Fact]
    public async Task Every_receive_counts_and_attempts_are_unlimited()
    {
        string queue = await Sqs.CreateAsync("counts");
        string id = await Sqs.SendAsync(queue, "a");

        for (int receives = 1; receives <= 30; receives++)
        {
            SqsMessage message = Assert.Single(await Sqs.ReceiveAsync(queue, visibility: receives % 2 * 600));
            Assert.Equal((id, $"{receives}"), (message.Id, message.Receives));
            Assert.Null(receives % 2 == 1 ? await Sqs.SetVisibilityAsync(queue, message, 0) : null);
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_late_deletion_removes_a_message_that_has_become_visible()
    {
        (string queue, SqsMessage expired) = await ExpireAsync("late-delete");

        Assert.Null(await Sqs.DeleteAsync(queue, expired));
        Assert.Null(await Sqs.DeleteAsync(queue, expired));

        Assert.Equal("0/0/0", await Sqs.CountsAsync(queue));
        await Sqs.SendAsync(queue, "next");
        Assert.Equal("next", Assert.Single(await Sqs.ReceiveAsync(queue)).Body);
        Assert.Equal(Invalid, await Sqs.SetVisibilityAsync(queue, expired, 10));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_late_extension_hides_the_message_again_and_counts_no_receive()
    {
        (string queue, SqsMessage expired) = await ExpireAsync("late-extend");

        Assert.Null(await Sqs.SetVisibilityAsync(queue, expired, 600));

        Assert.Equal("0/1/0", await Sqs.CountsAsync(queue));
        Assert.Empty(await Sqs.ReceiveAsync(queue, wait: 0));
        Assert.Null(await Sqs.SetVisibilityAsync(queue, expired, 0));
        Assert.Equal("2", Assert.Single(await Sqs.ReceiveAsync(queue)).Receives);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_message_is_delivered_once_after_repeated_late_extensions()
    {
        (string queue, SqsMessage expired) = await ExpireAsync("late-twice");

        for (int i = 0; i < 2; i++)
        {
            Assert.Null(await Sqs.SetVisibilityAsync(queue, expired, 1));
            await Sqs.WaitForCountsAsync(queue, "1/0/0");
        }

        Assert.Equal("2", Assert.Single(await Sqs.ReceiveAsync(queue)).Receives);
        Assert.Empty(await Sqs.ReceiveAsync(queue, wait: 0));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task An_earlier_receipt_can_reveal_or_delete_a_message_in_flight()
    {
        (string queue, SqsMessage expired) = await ExpireAsync("earlier");
        SqsMessage current = Assert.Single(await Sqs.ReceiveAsync(queue));

        Assert.Null(await Sqs.SetVisibilityAsync(queue, expired, 0));
        Assert.Equal("3", Assert.Single(await Sqs.ReceiveAsync(queue, wait: 0)).Receives);
        Assert.Equal("0/1/0", await Sqs.CountsAsync(queue));
        Assert.Null(await Sqs.DeleteAsync(queue, expired));

        Assert.Equal("0/0/0", await Sqs.CountsAsync(queue));
        Assert.Null(await Sqs.DeleteAsync(queue, current));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_foreign_or_damaged_receipt_deletes_nothing()
    {
        string other = await Sqs.CreateAsync("foreign-other");
        string queue = await Sqs.CreateAsync("foreign");
        await Sqs.SendAsync(other, "a");
        await Sqs.SendAsync(queue, "b");
        string own = Assert.Single(await Sqs.ReceiveAsync(queue)).Handle;
        IEnumerable<string> damaged = Enumerable
            .Range(0, own.Length)
            .Select(i => $"{own[..i]}{(own[i] == 'A' ? 'B' : 'A')}{own[(i + 1)..]}");

        foreach (string handle in damaged.Append(Assert.Single(await Sqs.ReceiveAsync(other)).Handle))
        {
            Assert.Equal(
                "ReceiptHandleIsInvalid",
                (await Sqs.TryAsync("DeleteMessage", new { QueueUrl = queue, ReceiptHandle = handle })).Error
            );
        }

        Assert.Equal("0/1/0", await Sqs.CountsAsync(queue));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Racing_consumers_with_late_receipts_delete_every_message()
    {
        const int Count = 60;
        string queue = await Sqs.CreateAsync("race");
        await Task.WhenAll(Enumerable.Range(0, Count).Select(i => Sqs.SendAsync(queue, $"{i}")));
        System.Collections.Concurrent.ConcurrentDictionary<string, bool> deleted = new(StringComparer.Ordinal);

        await Task.WhenAll(
                Enumerable
                    .Range(0, 4)
                    .Select(async _ =>
                    {
                        while (deleted.Count < Count)
                        {
                            string[] before = [.. deleted.Keys];
                            foreach (SqsMessage message in await Sqs.ReceiveAsync(queue, visibility: 0, wait: 0, count: 3))
                            {
                                Assert.DoesNotContain(message.Body, before, StringComparer.Ordinal);
                                if (await Sqs.DeleteAsync(queue, message) is { } error)
                                {
                                    Assert.Equal("ServiceUnavailable", error); // the SDKs retry it
                                    continue;
                                }

                                deleted[message.Body] = true;
                            }
                        }
                    })
            )
            .WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Equal("0/0/0", await Sqs.CountsAsync(queue));
    }

    private async Task<(string Queue, SqsMessage Expired)> ExpireAsync(string name)
    {
        await Sqs.SendAsync(await Sqs.CreateAsync(name), "a");
        SqsMessage message = Assert.Single(await Sqs.ReceiveAsync(name, visibility: 1));
        await Sqs.WaitForCountsAsync(name, "1/0/0");
        return (name, message);
    }
}
