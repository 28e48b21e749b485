// The systemd unit of the resolver: the shipped one, with a fixed user and the paths of the installed program.

import { commandLine, hiddenPath, quoted } from '../edge/systemd-service.ts'

export const resolverUnit = 'inxt-resolver'
/** Differs from the name of the unit, which a running dynamic user occupies. */
export const serviceUser = 'inxt-dns'
/** The address in the unit's command. */
export const serviceAddress = { address: '127.0.0.1', port: 53 }

const mark = '# Written by `inxt resolver install`'
const shippedProgram = '/usr/bin/env inxt'
/** A dynamic user implies these protections. */
const fixedUser = `User=${serviceUser}
StateDirectoryMode=0700
CacheDirectoryMode=0700
PrivateTmp=yes
RemoveIPC=yes
RestrictSUIDSGID=yes`

/** `version` changes the text at an upgrade, which calls for a restart. */
export function resolverUnitText(shipped: string, program: readonly string[], version: string): string {
  const hidden = program.filter(path => hiddenPath.test(path)).map(neededFor)
  const shown =
    hidden.length === 0 ? '' : `ProtectHome=tmpfs\nBindReadOnlyPaths=${hidden.map(quoted).join(' ')}`
  const text = shipped
    .replace(`ExecStart=${shippedProgram}`, () => `ExecStart=${commandLine(program)}`)
    .replace(/^(#.*\n)?DynamicUser=yes$/m, fixedUser)
    .replace(/^ProtectHome=.*$/m, line => shown || line)
  return `${mark} for inxt ${version}.\n${text}`
}

/** Returns what the service must see of a home folder: Node.js itself, or the script's package and its libraries. */
function neededFor(path: string): string {
  if (!path.endsWith('/cli/inxt.mjs')) return path
  return /^.*?\/node_modules(?=\/)/.exec(path)?.[0] ?? path.replace(/(\/dist)?\/cli\/inxt\.mjs$/, '')
}

/** False for a unit that the user has copied or written. */
export const isInstalledUnit = (text: string): boolean => text.startsWith(mark)

/** Whether a copied unit has a command that the installation would lose. */
export function hasOwnCommand(text: string): boolean {
  const command = /^ExecStart=(.*)$/m.exec(text)?.[1]
  if (command === undefined || isInstalledUnit(text)) return false
  return !command.trimEnd().endsWith(' resolver --listen 127.0.0.1:53')
}
