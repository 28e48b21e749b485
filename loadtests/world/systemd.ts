// Runs an edge under a real systemd, with the lines of the shipped unit that decide what happens after a crash. It is a
// user manager with its own /run and control group, and it loads no other unit.

import { spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { commandLine, shippedUnit } from '../../cli/commands/edge/systemd-service.ts'
import { outputOf, ran, startProcess, until } from '../../test/harness/processes.ts'
import { makeControlGroup } from '../../test/platforms/control-group.ts'
import type { Host } from './world.ts'

export interface Service {
  /** Kills the main process, as a crash would. */
  crash(): Promise<void>
  /** Resolves when the next process serves. */
  restart(): Promise<void>
}

const unit = 'inxt-edge'
const usedLines =
  /^(\[Service|Type|Notify|StartLimit|Restart|Timeout|KillMode|FileDescriptor|Runtime|ExecStart(Pre|Post))(.*\\\n)*.*/gm
const runtime = 'XDG_RUNTIME_DIR=/run/user'
/**
 * `ip netns exec` mounts a new /sys, without the control groups. Of version 1, the manager gets no controller, because
 * it would move the edge out of the groups that limit this process.
 */
const keepGroups = `cd /sys/fs/cgroup; if test -e cgroup.procs; then mount --bind . /mnt; else mount -t tmpfs tmpfs /mnt
  for name in systemd unified; do mkdir /mnt/$name; mount --bind $name /mnt/$name; done; fi; cd /`

/** Resolves when the edge serves. Its output goes to systemd/edge.log in the folder of the host. */
export async function startUnderSystemd(
  host: Pick<Host, 'machine' | 'folder' | 'inside'>,
  command: readonly string[],
  stack: AsyncDisposableStack,
): Promise<Service> {
  const folder = join(host.folder, 'systemd')
  await mkdir(folder, { recursive: true })
  const log = join(folder, 'edge.log')
  const own = [`ExecStart=${commandLine(command)}`, `StandardOutput=append:${log}`]
  const lines = ['[Unit]', 'DefaultDependencies=no', ...(await shippedUnit(unit)).match(usedLines)!, ...own]
  await writeFile(join(folder, `${unit}.service`), `${lines.join('\n')}\n`)

  // The manager rearranges all processes of its group.
  const group = stack.use(makeControlGroup(`inxt-world-${process.pid}-${host.machine}`))
  const enter = group.folders.map(path => `echo $$ >${path}/cgroup.procs; `).join('')
  const boot = `mount -t tmpfs tmpfs /run; mkdir -p /run/systemd/system /run/user
    exec env ${runtime} SYSTEMD_UNIT_PATH="$0" /usr/lib/systemd/systemd --user --unit=${unit}.service`
  const { child } = startProcess([
    ...['unshare', '--mount', 'sh', '-ec', `${enter}${keepGroups}; exec "$@"`, 'sh'],
    ...host.inside,
    ...['sh', '-ec', `mount --rbind /mnt /sys/fs/cgroup; ${boot}`, folder],
  ])
  stack.defer(() => {
    child.kill('SIGKILL')
    const lists = globSync(`${group.folders[0]}/**/cgroup.procs`).map(file => readFileSync(file, 'utf8'))
    spawnSync('sh', ['-c', 'kill -KILL $0', lists.join('')])
  })
  const systemctl = async (...args: string[]): Promise<void> => {
    const words = ['-m', '-t', `${child.pid}`, 'env', runtime, 'systemctl', '--user', ...args, unit]
    outputOf(await ran('nsenter', words, { timeoutMs: 300_000 }))
  }
  await until(
    'the edge serves',
    240_000,
    async () => /edge serves/.exec(await readFile(log, 'utf8')) ?? undefined,
  )
  return {
    crash: () => systemctl('kill', '--kill-whom=main', '--signal=KILL'),
    restart: () => systemctl('restart'),
  }
}
