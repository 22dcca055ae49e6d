using System.Runtime.CompilerServices;

// Released programs look for this type here.
[assembly: TypeForwardedTo(typeof(Csmr.Grains.Replicas.CompositeLanguage))]
