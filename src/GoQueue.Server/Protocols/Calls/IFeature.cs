namespace GoQueue.Server.Protocols.Calls;

/// <summary>One folder of <c>Api</c>. The feature registers its own services and declares its own calls.</summary>
internal interface IFeature : ICallSource
{
    /// <summary>Registers the services that the feature's constructor needs.</summary>
    static abstract void AddServices(IServiceCollection services);
}

/// <summary>Declares calls. <see cref="Declare"/> runs once, before the listeners open.</summary>
internal interface ICallSource
{
    void Declare(CallTable calls);
}

internal static class FeatureExtensions
{
    public static void AddFeature<TFeature>(this IServiceCollection services)
        where TFeature : class, IFeature
    {
        TFeature.AddServices(services);
        services.AddSingleton<ICallSource, TFeature>();
    }
}
