-- The membership table of a cluster, for Microsoft.Orleans.Clustering.AdoNet 10.4. That library reads its statements from
-- OrleansQuery, and only knows the names of their parameters and columns. This script can be run again at any time. A silo's
-- row and the cluster's version change in one statement, which compares the version. All statements name the schema. Only
-- the table OrleansQuery is read without it, so it needs the search path.
--
-- All times are the database's. Orleans would use those of the machines: a stopped silo whose clock was ahead would look
-- alive until that time, and no other silo could join.

-- Only missing objects are created: CREATE ... IF NOT EXISTS needs the right to create even if everything exists.
DO $do$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'csmr') THEN
        CREATE SCHEMA csmr;
    END IF;

    IF to_regclass('csmr.membership_version') IS NULL THEN
        CREATE TABLE csmr.membership_version (
            deployment text PRIMARY KEY,
            version int NOT NULL DEFAULT 0,
            changed_at timestamptz NOT NULL DEFAULT now()
        );
    END IF;

    IF to_regclass('csmr.membership_silo') IS NULL THEN
        CREATE TABLE csmr.membership_silo (
            deployment text NOT NULL REFERENCES csmr.membership_version (deployment) ON DELETE CASCADE,
            address text NOT NULL,
            port int NOT NULL,
            generation int NOT NULL,
            name text NOT NULL,
            host_name text NOT NULL,
            status int NOT NULL,
            proxy_port int NOT NULL,
            suspect_times text,
            start_time timestamptz NOT NULL,
            alive_time timestamptz NOT NULL,
            PRIMARY KEY (deployment, address, port, generation)
        );
    END IF;

    IF to_regclass('csmr.orleansquery') IS NULL THEN
        CREATE TABLE csmr.OrleansQuery (
            QueryKey text PRIMARY KEY,
            QueryText text NOT NULL
        );
    END IF;
END
$do$;

INSERT INTO csmr.OrleansQuery AS known (QueryKey, QueryText) VALUES
('InsertMembershipVersionKey', $q$
    WITH added AS (
        INSERT INTO csmr.membership_version (deployment) VALUES (@DeploymentId) ON CONFLICT DO NOTHING RETURNING 1)
    SELECT EXISTS (SELECT 1 FROM added)
$q$),
('InsertMembershipKey', $q$
    WITH moved AS (
        UPDATE csmr.membership_version SET version = version + 1, changed_at = now()
        WHERE deployment = @DeploymentId AND version = @Version AND NOT EXISTS (
            SELECT 1 FROM csmr.membership_silo
            WHERE deployment = @DeploymentId AND address = @Address AND port = @Port AND generation = @Generation)
        RETURNING deployment),
    added AS (
        INSERT INTO csmr.membership_silo
            (deployment, address, port, generation, name, host_name, status, proxy_port, start_time, alive_time)
        SELECT deployment, @Address, @Port, @Generation, @SiloName, @HostName, @Status, @ProxyPort, now(), now()
        FROM moved
        RETURNING 1)
    SELECT EXISTS (SELECT 1 FROM added)
$q$),
('UpdateMembershipKey', $q$
    WITH moved AS (
        UPDATE csmr.membership_version SET version = version + 1, changed_at = now()
        WHERE deployment = @DeploymentId AND version = @Version AND EXISTS (
            SELECT 1 FROM csmr.membership_silo
            WHERE deployment = @DeploymentId AND address = @Address AND port = @Port AND generation = @Generation)
        RETURNING deployment),
    changed AS (
        UPDATE csmr.membership_silo AS silo SET status = @Status, suspect_times = @SuspectTimes,
            alive_time = CASE WHEN silo.status = @Status THEN silo.alive_time ELSE now() END -- a change by another silo is no sign of life
        FROM moved
        WHERE silo.deployment = moved.deployment AND silo.address = @Address AND silo.port = @Port AND silo.generation = @Generation
        RETURNING 1)
    SELECT EXISTS (SELECT 1 FROM changed)
$q$),
('UpdateIAmAlivetimeKey', $q$
    UPDATE csmr.membership_silo SET alive_time = now()
    WHERE deployment = @DeploymentId AND address = @Address AND port = @Port AND generation = @Generation
$q$),
('MembershipReadRowKey', $q$
    SELECT v.version AS Version, s.address AS Address, s.port AS Port, s.generation AS Generation, s.name AS SiloName,
        s.host_name AS HostName, s.status AS Status, s.proxy_port AS ProxyPort, s.suspect_times AS SuspectTimes,
        s.start_time AS StartTime, s.alive_time AS IAmAliveTime
    FROM csmr.membership_version v
    LEFT JOIN csmr.membership_silo s
        ON s.deployment = v.deployment AND s.address = @Address AND s.port = @Port AND s.generation = @Generation
    WHERE v.deployment = @DeploymentId
$q$),
('MembershipReadAllKey', $q$
    SELECT v.version AS Version, s.address AS Address, s.port AS Port, s.generation AS Generation, s.name AS SiloName,
        s.host_name AS HostName, s.status AS Status, s.proxy_port AS ProxyPort, s.suspect_times AS SuspectTimes,
        s.start_time AS StartTime, s.alive_time AS IAmAliveTime
    FROM csmr.membership_version v
    LEFT JOIN csmr.membership_silo s ON s.deployment = v.deployment
    WHERE v.deployment = @DeploymentId
$q$),
('DeleteMembershipTableEntriesKey', $q$
    DELETE FROM csmr.membership_version WHERE deployment = @DeploymentId
$q$),
('CleanupDefunctSiloEntriesKey', $q$
    DELETE FROM csmr.membership_silo
    WHERE deployment = @DeploymentId AND alive_time < @IAmAliveTime AND status = 6 -- Dead
$q$),
('GatewaysQueryKey', $q$
    SELECT address AS Address, proxy_port AS ProxyPort, generation AS Generation
    FROM csmr.membership_silo
    WHERE deployment = @DeploymentId AND status = @Status AND proxy_port > 0
$q$)
ON CONFLICT (QueryKey) DO UPDATE SET QueryText = EXCLUDED.QueryText WHERE known.QueryText <> EXCLUDED.QueryText;
