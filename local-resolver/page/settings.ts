// Answers the routes that read and change the configuration file.

import { isDeepStrictEqual } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { isUrl } from '../../base/io/download-lists.ts'
import { parse } from '../../base/schema.ts'
import { type EditableSettings, editableSettings, type settingsRoutes } from '../api/settings.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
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
