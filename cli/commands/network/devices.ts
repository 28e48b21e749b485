// `inxt network device`: the further browsers and computers with which a member acts.

import { createDeviceLink, listDevices, revokeDevice } from '../../../client/team/devices.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import { timeText } from '../publish/publication-options.ts'
import { type AdministrationOptions, administrator } from './administration.ts'

/** Prints only the link to standard output, so that a script can pass it on. */
export async function deviceLink(options: AdministrationOptions & { for?: string }): Promise<void> {
  const created = await createDeviceLink({ ...(await administrator(options)).request, member: options.for })
  if (options.json) return printJson(created)
  const { link, member, expiresAt } = created
  process.stdout.write(`${link}\n`)
  const { line } = createTerminal(process.stderr)
  const inBrowser = link.startsWith('https:') ? 'open the link in a browser, or ' : ''
  line(`\n  On the other device, ${inBrowser}run: inxt network join LINK`)
  line(`  Keep it secret: whoever uses it acts as ${member}. It works once, until ${timeText(expiresAt)}.\n`)
}

export async function deviceList(options: AdministrationOptions): Promise<void> {
  const devices = await listDevices((await administrator(options)).request)
  if (options.json) return printJson(devices)
  const terminal = createTerminal()
  if (devices.length === 0)
    return terminal.line('\n  No device is linked. `inxt network device link` adds one.\n')
  terminal.line()
  terminal.table(
    ['id', 'device', 'member', 'added', 'linked by', 'its keys'],
    devices.map(({ id, name, isCurrent, member, addedAt, linkedBy, keys }) => [
      id,
      isCurrent ? `${name} (this one)` : name,
      member,
      timeText(addedAt),
      linkedBy,
      keys.join(', '),
    ]),
  )
  terminal.line()
}

export async function deviceRevoke(
  device: string,
  options: AdministrationOptions & { keepLinked?: boolean },
): Promise<void> {
  const { request } = await administrator(options)
  const revoked = await revokeDevice({ ...request, device, keepsLinked: options.keepLinked })
  const { id, name, member, keys, linkedDevices, keepsLinked, invitedMembers } = revoked
  warnOfLateEdges(revoked)
  if (keepsLinked && linkedDevices.length > 0)
    printWarning(`${name} linked these devices, which stay valid: ${linkedDevices.join(', ')}.`)
  if (invitedMembers.length > 0)
    printWarning(
      `these members came in through invitations of ${name}, and stay: ${invitedMembers.join(', ')}. ` +
        'Remove any that you do not know with `inxt network remove MEMBER`.',
    )
  if (options.json) return printJson(revoked)
  const { line } = createTerminal()
  if (!revoked.isChanged) return line(`\n  The device ${name} of ${member} was revoked already.\n`)
  line(`\n  The device ${name} of ${member} is revoked.`)
  if (keys.length > 0) line(`  So are the keys that it created: ${keys.join(', ')}.`)
  if (!keepsLinked && linkedDevices.length > 0)
    line(`  So are the devices that it linked: ${linkedDevices.join(', ')}.`)
  line('  Its previews, invitations, Redis passwords, service registrations and DNS keys are revoked too.')
  line(`  If it was stolen, check what it changed with \`inxt network history ${id}\`.`)
  line('  Changes of rules and secrets appear only in `inxt network history SITE`.\n')
}
