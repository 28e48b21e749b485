// Answers the routes that read and change the configuration file.

import { isDeepStrictEqual } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { isUrl } from '../../base/io/download-lists.ts'
import { parse } from '../../base/schema.ts'
import { type EditableSettings, editableSettings, type settingsRoutes } from '../api/settings.ts'
import { isHostName } from '../filter/parse-block-lists.ts'
import { hardwareAddressIn } from '../hardware-address.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import { isHostsLine } from '../io/rule-sources.ts'
import { requireNoNewFile } from '../recursive/parse-forwarders.ts'
import { type GivenSettings, mergeSettings } from '../resolver-settings.ts'
import type { Handlers } from './call.ts'

export function settingsHandlers(resolver: LocalResolver): Handlers<typeof settingsRoutes> {
  const settings = () => editableIn(resolver.fileSettings)
  return {
    settings,
    async changeSettings({ body: { expected = {}, ...body } }) {
      await resolver.change(before => {
        const changes = body as GivenSettings
        requireUnchanged(expected, editableIn(before))
        requireUrls(changes, before)
        requireHostNames(changes, before)
        requireOwnAddresses(changes, before)
        requireNoNewFile(changes.forward ?? [], before.forward ?? [])
        return changes
      })
      return settings()
    },
  }
}

function editableIn(fileSettings: GivenSettings): EditableSettings {
  return parse(editableSettings, mergeSettings({}, fileSettings), 'config/invalid', 'the settings')
}

/** A page saves a setting as a whole, and would undo what others have changed since it read the setting. */
function requireUnchanged(expected: object, now: Readonly<Record<string, unknown>>): void {
  for (const [key, value] of Object.entries(expected)) {
    if (isDeepStrictEqual(value, now[key])) continue
    throw new Fault('input/invalid', `The setting "${key}" was changed elsewhere, so nothing is saved.`, {
      hint: 'Reload the page, and make your change again.',
    })
  }
}

/** The reader of hosts files skips what is no name. Lines that the file has already must not block other changes. */
function requireHostNames({ localRecords = [] }: GivenSettings, before: GivenSettings): void {
  for (const line of localRecords.filter(one => isHostsLine(one) && !before.localRecords?.includes(one))) {
    const [, ...names] = line
      .replace(/#.*/, '')
      .split(/[\s,]+/)
      .filter(Boolean)
    if (names.length > 0 && names.every(isHostName)) continue
    throw new Fault('input/invalid', `"${line.slice(0, 100)}" is not an address with host names.`, {
      hint: 'Write the names without a scheme or port, as in "192.168.1.9 nas.lan".',
    })
  }
}

/** Only one client applies to an address, so the rules of a second one would have no effect. */
function requireOwnAddresses(changes: GivenSettings, before: GivenSettings): void {
  const sharedIn = ({ clients = [] }: GivenSettings): string[] =>
    clients
      .flatMap(({ addresses }) => [
        ...new Set(addresses.map(text => hardwareAddressIn(text) ?? text.toLowerCase())),
      ])
      .filter((address, i, all) => all.indexOf(address) < i)
  const known = sharedIn(before)
  const shared = sharedIn(changes).find(address => !known.includes(address))
  if (shared === undefined) return
  throw new Fault(
    'input/invalid',
    `Two clients have the address ${shared}, and only the first would apply.`,
    {
      hint: 'Add the rules to the client that has this address.',
    },
  )
}

/** The resolver may read files that its users may not, and would show them a line of these. */
function requireUrls(changes: GivenSettings, before: GivenSettings): void {
  const listsOf = ({ block = [], unblock = [], clients = [] }: GivenSettings): string[] => [
    ...block,
    ...unblock,
    ...clients.flatMap(client => [...client.block, ...(client.unblock ?? [])]),
  ]
  const known = listsOf(before)
  const wrong = listsOf(changes).find(list => !known.includes(list) && !(isUrl(list) && URL.canParse(list)))
  if (wrong === undefined) return
  throw new Fault('input/invalid', `"${wrong.slice(0, 100)}" is not the URL of a list.`, {
    hint: 'A URL begins with https://. Name a file in the configuration file instead.',
  })
}
