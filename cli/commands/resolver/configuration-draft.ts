// Prepares the configuration file of the resolver's service. No value that a user has set is replaced.

import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, normalize } from 'node:path'
import { isUrl } from '../../../base/io/download-lists.ts'
import { fileLimits, readOptionalText, readWholeFile, unreadable } from '../../../base/io/file.ts'
import { parseConfiguration } from '../../../local-resolver/io/configuration-file.ts'
import { readAsOwner, writeAsOwner } from '../../../local-resolver/io/files-as-owner.ts'
import { forwardersForAll, forwardRules } from '../../../local-resolver/recursive/parse-forwarders.ts'
import {
  type GivenSettings,
  mergeSettings,
  type ResolverSettings,
} from '../../../local-resolver/resolver-settings.ts'
import { changedYaml } from '../../../local-resolver/yaml-settings.ts'
import { localNetworksWord } from '../../../resolver/io/allowed-clients.ts'

const heading = '# Settings of the service inxt-resolver. Changes apply without a restart.\n'

const householdSettings = {
  listen: ['0.0.0.0:53', '[::]:53'],
  allow: [localNetworksWord],
  page: '0.0.0.0:5380',
  queryLog: 'clients',
  block: ['https://adguardteam.github.io/AdGuardSDNSFilter/Filters/filter.txt'],
} satisfies GivenSettings
const fallback = ['https://dns.quad9.net/dns-query']

export interface Draft {
  /** File whose settings are kept: the service's own, or one that it takes over. */
  readonly source: string | undefined
  readonly added: GivenSettings
  readonly settings: ResolverSettings
}

/** Takes the first of `files` that exists; the first one is the service's. Changes nothing. Faults: config/*. */
export async function draftConfiguration(files: readonly string[], isHousehold: boolean): Promise<Draft> {
  for (const source of files) {
    const isInstalled = source === files[0]
    const text = await readSource(source, isInstalled)
    if (text !== undefined) return draftOf(source, await parseConfiguration(text, source), isInstalled)
  }
  return draftOf(undefined, {}, false)

  function draftOf(source: string | undefined, kept: GivenSettings, isInstalled: boolean): Draft {
    const added = isHousehold ? missingForHousehold(kept, isInstalled) : {}
    return { source, added, settings: mergeSettings({}, { ...kept, ...added }) }
  }
}

/** The other files are those of the user who installs, whose links are followed. */
async function readSource(source: string, isInstalled: boolean): Promise<string | undefined> {
  if (isInstalled) return readAsOwner(source, fileLimits.text)
  return existsSync(source) ? readOptionalText(source) : undefined
}

function missingForHousehold(kept: GivenSettings, isInstalled: boolean): GivenSettings {
  // A repair must not bring back a list or a log that the household has removed.
  if (isInstalled && kept.listen !== undefined && kept.allow !== undefined) return {}
  // A fallback would bypass a forwarder that was chosen for its filter or its privacy.
  const hasForwarder = forwardersForAll(forwardRules(kept.forward ?? [])).length > 0
  const wanted = { ...householdSettings, ...(!hasForwarder && { fallback }) }
  return Object.fromEntries(Object.entries(wanted).filter(([name]) => !Object.hasOwn(kept, name)))
}

/** Returns whether the file has changed. Faults: config/unreadable, state/unwritten, store/full. */
export async function writeDraft(file: string, { source, added, settings }: Draft): Promise<boolean> {
  const isUnchanged = Object.keys(added).length === 0
  if (source === file && isUnchanged) return false
  if (source !== undefined && source !== file)
    for (const path of filesBeside(settings)) {
      const from = join(dirname(source), path)
      // The service reports a missing file, if it needs it.
      if (!existsSync(from)) continue
      await writeAsOwner(join(dirname(file), path), await readWholeFile(from, fileLimits.large), {
        file: 0o600,
      })
    }
  const text = source === undefined ? heading : await readSource(source, source === file)
  if (text === undefined) throw unreadable(source!, { code: 'ENOENT' })
  await writeAsOwner(file, isUnchanged ? text : changedYaml(text, added, file), { file: 0o600 })
  return true
}

/** Returns the relative paths that stay inside the folder of the configuration. */
function filesBeside(settings: ResolverSettings): Set<string> {
  const { hosts, block, unblock, records, leases, serviceList, tlsCert, tlsKey, clients } = settings
  const ofClients = clients.flatMap(client => [...client.block, ...(client.unblock ?? [])])
  const paths = [hosts, block, unblock, records, leases, serviceList, tlsCert, tlsKey, ofClients].flat()
  return new Set(
    paths.filter(
      path => path !== '' && !isUrl(path) && !isAbsolute(path) && !normalize(path).startsWith('../'),
    ),
  )
}
