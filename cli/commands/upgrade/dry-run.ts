// The dry run of a release beside the running edge: as the service's user, with the restrictions of its unit, and on a
// copy of its data. The copy has the identity of the edge, so it gets no network and no hosting runtime.

import { mkdir, readlink, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { edgeApi } from '../../../base/api/edge.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { poll } from '../../../base/io/poll.ts'
import { copyState } from '../../../services/backups/io/write-backup.ts'
import { serviceFolder, socketsFolderOf } from '../../../services/hosting/privileged/places.ts'
import { commandLine, quoted } from '../edge/systemd-service.ts'
import { launcherIn } from './assemble-release.ts'
import { type Health, sandboxRegression } from './compare-health.ts'
import { type InstalledService, shippedIn } from './installed-service.ts'
import { propertyOf, runProgram, systemctl } from './run-program.ts'

const unit = 'inxt-trial'
const unitFile = `/run/systemd/system/${unit}.service`
const dryRunFolder = '/var/lib/inxt-trial'
const copy = join(dryRunFolder, 'data')
const settings = [
  'edge.listen=127.0.0.1',
  'edge.mapPorts=off',
  'admin.port=0',
  'hosting.run=off',
  'log.file=',
]
/** Keys by which a unit runs further commands, or reaches the files and the network of the real edge. */
const droppedKey =
  /^(Exec|Restart|Timeout|Standard|PIDFile|ReadWrite|BindPaths|NetworkNamespace|(State|Runtime|Logs)Directory)/

function serviceLines(text: string): string[] {
  const sections = text
    .replaceAll(/^\s*[#;].*/gm, '')
    .replaceAll('\\\n', ' ')
    .split(/^\s*(?=\[)/m)
  return sections
    .filter(section => section.startsWith('[Service]'))
    .flatMap(section => section.split('\n').map(line => line.trim()))
    .filter(line => line.includes('=') && !droppedKey.test(line))
}

/** `network` is the target of /proc/self/ns/net outside the dry run. */
export function dryRunUnit(
  shipped: string,
  release: string,
  service: InstalledService,
  network: string,
): string {
  // systemd ignores PrivateNetwork= where it cannot create a namespace.
  const guard =
    'test "$(readlink /proc/self/ns/net || echo "$0")" != "$0" && exec "$@"; echo no network namespace; exit 1'
  const edge = [launcherIn(release), 'edge', '--data', copy, '--config', service.config]
  const args = ['/bin/sh', '-c', guard, network, ...edge, ...settings.flatMap(one => ['--set', one])]
  return `[Unit]
Description=Dry run of a new INXT release

[Service]
${serviceLines(`${shipped}\n${service.dropIns}`).join('\n')}
ExecStart=${commandLine(args)}
Environment=INXT_SKIP_BACKUP=on INXT_SKIP_TRIAL=on
PrivateNetwork=yes
ReadWritePaths=${dryRunFolder}
ReadOnlyPaths=${quoted(service.data)}
InaccessiblePaths=-${socketsFolderOf(serviceFolder)}
OOMScoreAdjust=1000
KillSignal=SIGKILL
SuccessExitStatus=SIGKILL
# The dry run also ends if its command is killed.
TimeoutStartSec=600
RuntimeMaxSec=300
ExecStopPost=+/bin/rm -rf ${copy}
`
}

/** Throws Fault edge/not-upgraded unless the release starts, and its sandboxes work as they did `before`. */
export async function tryRelease(
  release: string,
  service: InstalledService,
  httpPort: number,
  before: Health | undefined,
): Promise<void> {
  await endDryRun()
  const since = `--since=@${Math.floor(Date.now() / 1000)}`
  try {
    await mkdir(dryRunFolder, { mode: 0o700 })
    await copyState(service.data, copy)
    const { uid, gid } = await stat(service.data)
    await runProgram(['chown', '-R', `${uid}:${gid}`, dryRunFolder])
    const shipped = await shippedIn(release, 'systemd/inxt-edge.service')
    const text = dryRunUnit(shipped, release, service, await readlink('/proc/self/ns/net'))
    await writeFile(unitFile, text, { mode: 0o600 })
    await systemctl('daemon-reload')
    const hasStarted = (await systemctl('start', unit).catch(withoutFault)) !== undefined
    const failure = hasStarted ? await awaitSandboxes(httpPort, before) : 'it does not start'
    if (failure === undefined) return
    const log = await runProgram(['journalctl', '-u', unit, since, '-n', '15', '-o', 'cat']).catch(
      withoutFault,
    )
    throw new Fault('edge/not-upgraded', `${failure}\n${log ?? ''}`.trim())
  } catch (error) {
    if (!isFault(error)) throw error
    throw new Fault('edge/not-upgraded', `the dry run of the new release failed: ${error.message}`, {
      meaning: 'The edge and its data are unchanged.',
      hint: `\`journalctl -u ${unit}\` shows its log. If the server is too small for a dry run, add --skip-trial.`,
    })
  } finally {
    await endDryRun()
  }
}

/** Resolves to what does not work. The edge tries a failed sandbox again after a minute. */
async function awaitSandboxes(httpPort: number, before: Health | undefined): Promise<string | undefined> {
  const script = 'fetch(process.argv[1]).then(one => one.json()).then(one => console.log("%j", one))'
  const request = [process.execPath, '-e', script, `http://127.0.0.1:${httpPort}${edgeApi.status.path}`]
  let failure: string | undefined
  await poll({ withinMs: 120_000, pauseMs: 1000 }, async () => {
    const pid = await propertyOf(unit, 'MainPID')
    const args = ['nsenter', `--net=/proc/${pid}/ns/net`, 'env', '-i', ...request]
    const text = await runProgram(args, { timeoutMs: 30_000 }).catch(withoutFault)
    failure = sandboxRegression(before, text === undefined ? undefined : JSON.parse(text))
    return pid === '0' || failure === undefined
  })
  return failure
}

async function endDryRun(): Promise<void> {
  for (const command of ['stop', 'reset-failed']) await systemctl(command, unit).catch(withoutFault)
  for (const path of [unitFile, dryRunFolder]) await rm(path, { recursive: true, force: true })
  await systemctl('daemon-reload')
}
