namespace Csmr.Replication.Preparing;

/// <summary>The threads that prepare the calls of a replica.</summary>
public interface IPreparingThreads
{
    /// <summary>Does some work for each number below <paramref name="count"/>, in any order, and waits until all is done.</summary>
    /// <param name="work">It does not throw.</param>
    void Run(int count, Action<int> work);
}
