// Installs and removes the timer of systemd that makes backups.

import { existsSync } from 'node:fs'
import { chmod, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { syncFolder, writeWhole } from '../../../base/io/file.ts'
import { flushFileSystem } from '../../../base/io/flush-files.ts'
import { isInContainer } from '../../../base/io/in-container.ts'
import { typedLine } from '../../../base/io/shell.ts'
import { service } from '../../../client/server/usual-paths.ts'
import { type BackupResult, type Schedule, writeSchedule } from '../../../services/backups/io/schedule.ts'
import { commandLine, programArgs, quoted, run, type ServicePaths } from '../edge/systemd-service.ts'
import { containerBackupHint } from './check-backups.ts'

const unitFolder = '/etc/systemd/system'
const timer = 'inxt-backup.timer'
const units = ['inxt-backup.service', timer] as const
const online = 'Wants=network-online.target\nAfter=network-online.target'

export type Plan = Pick<Schedule, 'folder' | 'pipe' | 'period' | 'keep' | 'hasContent' | 'isEncrypted'> &
  ServicePaths

function backupArgs({ folder, pipe, keep, hasContent, isEncrypted, data, config }: Plan): string[] {
  const paths = data === service.data && config === service.config ? [] : ['--data', data, '--config', config]
  const destination = pipe === undefined ? [folder, '--keep', `${keep}`] : ['--pipe', pipe]
  const flags = [...(hasContent ? [] : ['--no-content']), ...(isEncrypted ? ['--encrypt'] : [])]
  return ['edge', 'backup', ...destination, ...flags, ...paths]
}

/** Returns the command that makes a backup now and installs the timer. */
export function scheduleCommand(plan: Plan): string {
  return typedLine(['sudo', 'inxt', ...backupArgs(plan), '--schedule', plan.period])
}

/** Notifications quote this command, so it hides that of --pipe, which may contain a password. */
export const publicCommand = (plan: Plan): string =>
  scheduleCommand({ ...plan, pipe: plan.pipe && 'COMMAND' })

export function timerUnits(program: readonly string[], plan: Plan): Record<(typeof units)[number], string> {
  const head = '# `inxt edge backup --schedule` writes this file, and `--schedule off` removes it.\n\n[Unit]'
  return {
    'inxt-backup.service': `${head}
Description=Backup of the INXT edge
${plan.pipe === undefined ? `RequiresMountsFor=${quoted(plan.folder)}` : online}

[Service]
Type=oneshot
# Sets HOME, where the command of --pipe may have its settings and cache.
User=root
ExecStart=${commandLine([...program, ...backupArgs(plan)])}
Nice=15
IOSchedulingPriority=7
PrivateMounts=yes
`,
    [timer]: `${head}
Description=Scheduled backup of the INXT edge

[Timer]
OnCalendar=${plan.period}
RandomizedDelaySec=10min
Persistent=yes

[Install]
WantedBy=timers.target
`,
  }
}

/** Throws Fault config/invalid if this command cannot change the timer. */
export function requireTimers(): void {
  if (!existsSync('/run/systemd/system')) {
    throw new Fault('config/invalid', 'A schedule needs systemd, which is not running on this machine.', {
      meaning: 'No backup was scheduled.',
      hint: isInContainer()
        ? containerBackupHint
        : 'Let cron run this command with --keep or --pipe, and without --schedule.',
    })
  }
  if (process.getuid?.() !== 0)
    throw new Fault('config/invalid', 'Only root can change the schedule.', {
      hint: 'Run the command with sudo.',
    })
}

/** `last` is the result of the last backup with this plan. */
export async function installBackupTimer(plan: Plan, last: BackupResult): Promise<void> {
  for (const [name, text] of Object.entries(timerUnits(programArgs(), plan))) {
    await writeWhole(join(unitFolder, name), text)
    await chmod(join(unitFolder, name), 0o644)
  }
  run('systemctl', 'daemon-reload')
  run('systemctl', 'enable', '--now', timer)
  await flushFileSystem(unitFolder)
  const { folder, pipe, period, keep, hasContent, isEncrypted } = plan
  const command = publicCommand(plan)
  await writeSchedule(plan.data, { folder, pipe, period, keep, hasContent, isEncrypted, command, ...last })
}

export async function removeBackupTimer(data: string): Promise<void> {
  if (existsSync(join(unitFolder, timer))) {
    run('systemctl', 'disable', '--now', timer)
    for (const name of units) await rm(join(unitFolder, name), { force: true })
    await syncFolder(unitFolder)
    run('systemctl', 'daemon-reload')
  }
  await writeSchedule(data, undefined)
}
