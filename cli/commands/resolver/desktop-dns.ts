// Switches the DNS of macOS or Windows to the local resolver and back, and runs the resolver as a service there.
//
// macOS gets the server for each network service, and a daemon of launchd. Windows gets one rule of its name resolution
// policy, which covers later adapters too, and a task that starts with the system: Node.js cannot be a Windows service
// by itself. What is changed is saved first, so that an interrupted run can be undone.

import { execFile } from 'node:child_process'
import { realpathSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { type ListenAddress, listenAddressText } from '../../../base/io/listen.ts'
import { isIpAddress } from '../../../base/ip-address.ts'
import { parse } from '../../../base/schema.ts'

export interface Desktop {
  readonly platform: 'darwin' | 'win32'
  /** File system root: `/` except in tests. */
  readonly root: string
  /** Folder for the service's configuration and cache. */
  readonly folder: string
  /** Command line that starts `inxt`. */
  readonly program: readonly string[]
  /** Returns the output. Throws Fault `tool/missing`. */
  run(program: string, ...args: string[]): Promise<string>
}

/** Returns undefined on other systems. */
export function desktopSystem(root: string): Desktop | undefined {
  const { platform, env, execPath, argv } = process
  if (platform !== 'darwin' && platform !== 'win32') return undefined
  const data =
    platform === 'darwin'
      ? join(root, 'Library/Application Support')
      : (env['ProgramData'] ?? 'C:\\ProgramData')
  const hint = platform === 'darwin' ? 'Run the command with sudo.' : 'Run the command as an administrator.'
  return {
    platform,
    root,
    folder: join(data, 'inxt-resolver'),
    program: [execPath, realpathSync(argv[1]!)],
    run: (program, ...args) =>
      promisify(execFile)(program, args, { windowsHide: true }).then(
        ({ stdout }) => stdout,
        cause => {
          throw new Fault(
            'tool/missing',
            `${program} failed: ${cause.stderr || cause.stdout || cause.message}`,
            { hint, cause },
          )
        },
      ),
  }
}

const savedState = v.object({
  version: v.literal(1),
  address: v.string(),
  hasService: v.boolean(),
  /** Previous DNS servers of each macOS network service. An empty list means DHCP. */
  services: v.array(v.object({ name: v.string(), servers: v.array(v.string()) })),
})

const label = 'inxt-resolver'
const stateFile = ({ folder }: Desktop): string => join(folder, 'install.json')
const plistFile = ({ root }: Desktop): string => join(root, `Library/LaunchDaemons/${label}.plist`)

/** Returns undefined without the service, and for users who may not configure it. */
export async function desktopConfigurationFile(): Promise<string | undefined> {
  const desktop = desktopSystem('/')
  if (desktop === undefined || (desktop.platform === 'darwin' && process.getuid?.() !== 0)) return undefined
  // On Windows, only administrators can read the folder.
  const state = await readJson(stateFile(desktop)).catch(withoutFault)
  return v.is(savedState, state) && state.hasService ? join(desktop.folder, 'resolver.yaml') : undefined
}

/** Returns lines for the user. After a Fault, the system is as before. */
export async function installOnDesktop(
  desktop: Desktop,
  server: ListenAddress,
  hasService: boolean,
  requireAnswer: () => Promise<void>,
): Promise<string[]> {
  const { address, port } = server
  if ((await readJson(stateFile(desktop))) !== undefined)
    throw new Fault('input/invalid', 'The system uses `inxt resolver` already.', {
      hint: 'Run `inxt resolver uninstall` first.',
    })
  if (port !== 53) {
    throw new Fault('input/invalid', `This system can only use DNS servers at port 53, not ${port}.`, {
      hint: 'Stop the resolver and use --service, or start it with --listen 127.0.0.1:53.',
    })
  }
  const isMac = desktop.platform === 'darwin'
  const services = isMac ? await macServices(desktop) : []
  await writeWhole(
    stateFile(desktop),
    `${JSON.stringify({ version: 1, address, hasService, services }, null, 2)}\n`,
  )
  try {
    if (hasService) await (isMac ? startDaemon : startTask)(desktop, server)
    await requireAnswer()
    for (const { name } of services) await desktop.run('networksetup', '-setdnsservers', name, address)
    if (!isMac)
      await powerShell(
        desktop,
        `Add-DnsClientNrptRule -Namespace '.' -NameServers '${address}' -Comment '${label}'`,
      )
  } catch (error) {
    await uninstallOnDesktop(desktop, true).catch(() => {})
    throw error
  }
  await flushCache(desktop)
  const changed = isMac
    ? `network services: ${services.map(({ name }) => name).join(', ')}`
    : 'name resolution policy: all names'
  return hasService
    ? [`service: ${label}, configured by ${join(desktop.folder, 'resolver.yaml')}`, changed]
    : [changed]
}

/** Fault `input/invalid` if nothing was installed, or if a setting was changed since and `isForced` is not set. */
export async function uninstallOnDesktop(desktop: Desktop, isForced: boolean): Promise<string[]> {
  const json = await readJson(stateFile(desktop))
  if (json === undefined) throw new Fault('input/invalid', 'The system does not use `inxt resolver`.')
  const { address, hasService, services } = parse(savedState, json, 'state/broken', stateFile(desktop))
  if (desktop.platform === 'darwin') {
    const now = await macServices(desktop)
    const present = services.filter(({ name }) => now.some(other => other.name === name))
    const changed = present.find(({ name, servers }) =>
      now.some(other => other.name === name && ![address, servers.join()].includes(other.servers.join())),
    )
    if (changed !== undefined && !isForced) {
      throw new Fault(
        'input/invalid',
        `The DNS servers of ${changed.name} were changed after \`inxt resolver install\`.`,
        {
          hint: 'With --force, they are replaced by those that were there before the installation.',
        },
      )
    }
    for (const { name, servers } of present)
      await desktop.run('networksetup', '-setdnsservers', name, ...(servers.length > 0 ? servers : ['Empty']))
    if (hasService) {
      // The daemon may never have started.
      await desktop.run('launchctl', 'bootout', `system/${label}`).catch(() => {})
      await rm(plistFile(desktop), { force: true })
    }
  } else {
    await powerShell(
      desktop,
      `Get-DnsClientNrptRule | Where-Object Comment -eq '${label}' | Remove-DnsClientNrptRule -Force`,
      `$task = Get-ScheduledTask | Where-Object TaskName -eq '${label}'`,
      'if ($task) { $task | Stop-ScheduledTask; $task | Unregister-ScheduledTask -Confirm:$false }',
    )
  }
  await flushCache(desktop)
  await rm(stateFile(desktop))
  return hasService ? [`the service is removed; its configuration stays in ${desktop.folder}`] : []
}

async function macServices({ run }: Desktop): Promise<{ name: string; servers: string[] }[]> {
  // The first line explains the asterisk before a disabled service.
  const names = (await run('networksetup', '-listallnetworkservices')).split('\n').slice(1)
  const services = []
  for (const name of names.filter(Boolean).map(name => name.replace(/^\*/, ''))) {
    const lines = (await run('networksetup', '-getdnsservers', name)).split('\n')
    services.push({ name, servers: lines.filter(line => isIpAddress(line.replace(/%.*/, ''))) })
  }
  return services
}

function serviceArgs({ program, folder }: Desktop, server: ListenAddress): string[] {
  return [
    ...program,
    'resolver',
    '--listen',
    listenAddressText(server),
    '--config',
    join(folder, 'resolver.yaml'),
  ]
}

async function startDaemon(desktop: Desktop, server: ListenAddress): Promise<void> {
  const text = (value: string): string =>
    `<string>${value.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</string>`
  const plist = `<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0">
<dict>
  <key>Label</key>${text(label)}
  <key>ProgramArguments</key>
  <array>
    ${serviceArgs(desktop, server).map(text).join('\n    ')}
  </array>
  <key>EnvironmentVariables</key>
  <dict>
    <key>XDG_CACHE_HOME</key>${text(join(desktop.folder, 'cache'))}
    <key>XDG_CONFIG_HOME</key>${text(desktop.folder)}
    <key>NODE_COMPILE_CACHE</key>${text(join(desktop.folder, 'cache', 'code'))}
  </dict>
  <key>SoftResourceLimits</key>
  <dict><key>NumberOfFiles</key><integer>8192</integer></dict>
  <key>StandardErrorPath</key>${text(join(desktop.folder, 'resolver.log'))}
  <key>RunAtLoad</key><true/>
  <key>KeepAlive</key><true/>
</dict>
</plist>
`
  await writeWhole(plistFile(desktop), plist, { file: 0o644 })
  await desktop.run('launchctl', 'bootstrap', 'system', plistFile(desktop))
}

async function startTask(desktop: Desktop, server: ListenAddress): Promise<void> {
  const quoted = (text: string): string => `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`
  const [program, ...args] = serviceArgs(desktop, server)
  const line = args.map(arg => `"${arg}"`).join(' ')
  // Every user may create files below ProgramData, and would then configure a task of the system.
  const owners = ['*S-1-5-18:(OI)(CI)F', '*S-1-5-32-544:(OI)(CI)F']
  await desktop.run('icacls', desktop.folder, '/inheritance:r', '/grant:r', ...owners)
  await powerShell(
    desktop,
    `$action = New-ScheduledTaskAction -Execute ${quoted(program!)} -Argument ${quoted(line)}`,
    // The second trigger starts the resolver again if it has ended.
    '$again = New-ScheduledTaskTrigger -Once -At (Get-Date) -RepetitionInterval (New-TimeSpan -Minutes 1)',
    '$triggers = (New-ScheduledTaskTrigger -AtStartup), $again',
    '$settings = New-ScheduledTaskSettingsSet -AllowStartIfOnBatteries -DontStopIfGoingOnBatteries -Priority 4 ' +
      '-ExecutionTimeLimit ([TimeSpan]::Zero) -MultipleInstances IgnoreNew',
    `Register-ScheduledTask -TaskName '${label}' -User 'SYSTEM' -Action $action -Trigger $triggers -Settings $settings`,
    `Start-ScheduledTask -TaskName '${label}'`,
  )
}

/** An encoded script needs no quoting for the command line. */
function powerShell({ run }: Desktop, ...lines: string[]): Promise<string> {
  const script = Buffer.from(["$ErrorActionPreference = 'Stop'", ...lines].join('\n'), 'utf16le')
  return run('powershell.exe', '-NoProfile', '-NonInteractive', '-EncodedCommand', script.toString('base64'))
}

/** If this fails, cached answers still expire. */
async function flushCache({ platform, run }: Desktop): Promise<void> {
  await (platform === 'darwin' ? run('dscacheutil', '-flushcache') : run('ipconfig', '/flushdns')).catch(
    () => {},
  )
}
