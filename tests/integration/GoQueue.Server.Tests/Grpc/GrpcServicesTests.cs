using Google.Protobuf;
using Google.Protobuf.Reflection;
using GoQueue.Contracts.V1;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Reflection.V1;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace GoQueue.Server.Tests.Grpc;

/// <summary>Topic administration, health and reflection.</summary>
public sealed class GrpcServicesTests
{
    [Fact]
    public async Task Topics_are_made_changed_listed_and_deleted()
    {
        await using GrpcHost host = await GrpcHost.StartAsync();
        TopicSettings settings = new()
        {
            RetentionMs = 5000,
            RetentionBytes = -1,
            SegmentBytes = 2 << 20,
            SegmentMs = 60_000,
            CleanupPolicy = CleanupPolicy.Compact,
            MaxMessageBytes = 1 << 20,
            FlushMode = FlushMode.Interval,
            FlushIntervalMs = 50,
            ReplicationFactor = 1,
            MinInSyncReplicas = 1,
            UncleanLeaderElection = true,
            MaxAttempts = 5,
            VisibilityMs = 500,
            RetryBackoffMs = 0,
            DeadLetter = false,
            TimestampType = TimestampType.Append,
            TimestampDifferenceMs = 5000,
            DeduplicationWindowMs = 60_000,
            PriorityWeights = "5/4/3/2/1",
            PriorityUnit = PriorityUnit.Messages,
            RetryBackoffType = RetryBackoffType.Linear,
            DeadLetterExpired = true,
            SchemaValidation = SchemaValidation.Warn,
            Partitioner = Partitioner.Murmur2,
            Tracing = "flagged+1%",
            SchemaSubject = "subject:Orders",
            DeleteRetentionMs = 1,
            MinCompactionLagMs = 2,
            MaxCompactionLagMs = 3,
            TimestampBeforeMaxMs = 4,
            TimestampAfterMaxMs = 5,
            MinCleanableDirtyRatio = 0.25,
            KafkaHints = "preallocate=true",
            KeepUnsettled = true,
            DeleteSettledAfterMs = 5,
            ReleaseSettled = ReleaseSettled.WhenFull,
            JobHistoryMs = 0,
            Tiered = false,
            LocalRetentionMs = 6,
            LocalRetentionBytes = 7,
        };
        Topic made = (
            await host.Client.UnaryAsync<CreateTopicResponse>(
                "CreateTopic",
                new CreateTopicRequest
                {
                    Name = "b",
                    Partitions = 2,
                    Settings = settings,
                }
            )
        ).Topic;
        Assert.Equal(settings, made.Settings);
        Assert.Equal((0u, uint.MaxValue), (made.Partitions[0].FirstHash, made.Partitions[1].LastHash));
        await host.Client.UnaryAsync<CreateTopicResponse>("CreateTopic", new CreateTopicRequest { Name = "a" });
        Topic changed = (
            await host.Client.UnaryAsync<AlterTopicResponse>(
                "AlterTopic",
                new AlterTopicRequest
                {
                    Name = "b",
                    Settings = new TopicSettings { RetentionMs = 9000 },
                    ExpectedVersion = made.Version,
                }
            )
        ).Topic;
        settings.RetentionMs = 9000;
        Assert.Equal(settings, changed.Settings);
        GrpcAnswer stale = await host.Client.CallAsync(
            GrpcWireClient.Service + "AlterTopic",
            new AlterTopicRequest
            {
                Name = "b",
                Settings = new TopicSettings(),
                ExpectedVersion = made.Version,
            }
        );
        Assert.Equal((StatusCode.FailedPrecondition, "PRECONDITION_FAILED"), (stale.Status, stale.ErrorName));
        ListTopicsResponse list = await host.Client.UnaryAsync<ListTopicsResponse>("ListTopics", new ListTopicsRequest());
        Assert.Equal([("a", 3), ("b", 2)], list.Topics.Select(topic => (topic.Name, topic.Partitions.Count)));
        await host.Client.UnaryAsync<DeleteTopicResponse>("DeleteTopic", new DeleteTopicRequest { Name = "a" });
        Assert.Equal(changed, (await host.Client.UnaryAsync<GetTopicResponse>("GetTopic", new GetTopicRequest { Name = "b" })).Topic);
        GrpcAnswer wrong = await host.Client.CallAsync(
            GrpcWireClient.Service + "CreateTopic",
            new CreateTopicRequest
            {
                Name = "c",
                Settings = new TopicSettings { FlushMode = (FlushMode)8 },
            }
        );
        Assert.Equal((StatusCode.InvalidArgument, "INVALID_CONFIGURATION"), (wrong.Status, wrong.ErrorName));
    }

    [Fact]
    public async Task Producers_get_identities_of_their_own()
    {
        await using GrpcHost host = await GrpcHost.StartAsync();
        InitProducerResponse one = await host.Client.UnaryAsync<InitProducerResponse>("InitProducer", new InitProducerRequest());
        InitProducerResponse two = await host.Client.UnaryAsync<InitProducerResponse>("InitProducer", new InitProducerRequest());
        Assert.NotEqual(one.ProducerId, two.ProducerId);
    }

    [Fact]
    public async Task Health_follows_the_node_and_its_watchers_hear_of_it()
    {
        await using GrpcHost host = await GrpcHost.StartAsync(isServing: false);
        await using GrpcDuplex watch = await host.Client.OpenAsync("/grpc.health.v1.Health/Watch");
        await watch.WriteAsync(new HealthCheckRequest { Service = "goqueue.v1.GoQueue" });
        watch.CompleteWriting();
        Assert.Equal(ServingStatus.NotServing, (await watch.ReadAsync<HealthCheckResponse>())!.Status);
        Assert.Equal(ServingStatus.NotServing, await CheckAsync(host, ""));
        host.Serving.Report(true);
        Assert.Equal(ServingStatus.Serving, (await watch.ReadAsync<HealthCheckResponse>())!.Status);
        Assert.Equal(ServingStatus.Serving, await CheckAsync(host, ""));
        host.Serving.Report(false);
        Assert.Equal(ServingStatus.NotServing, (await watch.ReadAsync<HealthCheckResponse>())!.Status);
        GrpcAnswer unknown = await host.Client.CallAsync("/grpc.health.v1.Health/Check", new HealthCheckRequest { Service = "other" });
        Assert.Equal(StatusCode.NotFound, unknown.Status);
    }

    [Fact]
    public async Task Health_reports_every_service_of_the_proto_files()
    {
        await using GrpcHost host = await GrpcHost.StartAsync();
        Assert.Contains("goqueue.v1.Tenants", ServicesInProtoFiles());
        foreach (string service in ServicesInProtoFiles())
        {
            Assert.Equal(ServingStatus.Serving, await CheckAsync(host, service));
        }
    }

    [Theory]
    [InlineData("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")]
    [InlineData("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")]
    [Trait("Speed", "Slow")]
    public async Task Reflection_gives_files_that_build_the_services_again(string path)
    {
        await using GrpcHost host = await GrpcHost.StartAsync();
        await using GrpcDuplex call = await host.Client.OpenAsync(path);
        await call.WriteAsync(new ServerReflectionRequest { ListServices = "" });
        ServerReflectionResponse? list = await call.ReadAsync<ServerReflectionResponse>();
        Assert.Equal(
            ServicesInProtoFiles(),
            list!.ListServicesResponse.Service.Select(service => service.Name).Order(StringComparer.Ordinal)
        );
        foreach (string service in list.ListServicesResponse.Service.Select(service => service.Name))
        {
            await call.WriteAsync(new ServerReflectionRequest { FileContainingSymbol = service });
            ServerReflectionResponse? files = await call.ReadAsync<ServerReflectionResponse>();
            // what a file imports comes after it
            IEnumerable<ByteString> inOrder = files!.FileDescriptorResponse.FileDescriptorProto.Reverse();
            Assert.Contains(FileDescriptor.BuildFromByteStrings(inOrder).SelectMany(file => file.Services), built =>
                built.FullName == service
            );
        }

        foreach (string symbol in (string[])["goqueue.v1.Message", "goqueue.v1.GoQueue.Fetch", "goqueue.v1.Acks", "google.rpc.ErrorInfo"])
        {
            await call.WriteAsync(new ServerReflectionRequest { FileContainingSymbol = symbol });
            Assert.NotNull((await call.ReadAsync<ServerReflectionResponse>())!.FileDescriptorResponse);
        }

        await call.WriteAsync(new ServerReflectionRequest { FileByFilename = "google/protobuf/any.proto" });
        Assert.Single((await call.ReadAsync<ServerReflectionResponse>())!.FileDescriptorResponse.FileDescriptorProto);
        await call.WriteAsync(new ServerReflectionRequest { FileContainingSymbol = "no.Such" });
        Assert.Equal((int)StatusCode.NotFound, (await call.ReadAsync<ServerReflectionResponse>())!.ErrorResponse.ErrorCode);
        await call.WriteAsync(new ServerReflectionRequest());
        Assert.Equal((int)StatusCode.Unimplemented, (await call.ReadAsync<ServerReflectionResponse>())!.ErrorResponse.ErrorCode);
        call.CompleteWriting();
        Assert.Equal(StatusCode.OK, (await call.EndAsync()).Status);
    }

    private static IEnumerable<string> ServicesInProtoFiles()
    {
        static IEnumerable<string> Declared(string file, string keyword) =>
            File.ReadLines(file)
                .Where(line => line.StartsWith(keyword + " ", StringComparison.Ordinal))
                .Select(static line => line.Split(' ', ';')[1]);

        return Directory
            .EnumerateFiles(Path.Combine(Fixtures.Repository.Root, "proto"), "*.proto", SearchOption.AllDirectories)
            .SelectMany(static file => Declared(file, "service").Select(service => $"{Declared(file, "package").Single()}.{service}"))
            .Order(StringComparer.Ordinal);
    }

    private static async Task<ServingStatus> CheckAsync(GrpcHost host, string service)
    {
        GrpcAnswer answer = await host.Client.CallAsync("/grpc.health.v1.Health/Check", new HealthCheckRequest { Service = service });
        return HealthCheckResponse.Parser.ParseFrom(Assert.Single(answer.Messages)).Status;
    }
}
