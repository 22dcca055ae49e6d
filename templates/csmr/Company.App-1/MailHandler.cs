using Csmr.Client;

namespace Company.App_1;

/// <summary>Stands for your mail service. A worker may do I/O. If it throws or crashes, the job runs again.</summary>
public sealed class MailHandler(ILogger<MailHandler> log) : IJobHandler<Mail>
{
    public Task HandleAsync(CsmrJob<Mail> job, CancellationToken cancellationToken)
    {
        log.LogInformation("Mail to {To}: {Text}", job.Body.To, job.Body.Text);
        return Task.CompletedTask;
    }
}
