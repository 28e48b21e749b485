// Reads `redis.serversFile`: a JSON object with the URL of a Valkey or Redis server for each of some sites.

import { Fault } from '../../../../base/fault.ts'
import { fileLimits, readTextFile } from '../../../../base/io/file.ts'
import { parseSecretJson } from '../../../../base/io/secret-json.ts'
import { keysOf } from '../../../../base/text/json-with-comments.ts'
import { isLabel } from '../../../../registry-contract/names/label.ts'

export interface ServerAddress {
  readonly url: URL
  /** User and password, decoded; undefined if the URL has neither. */
  readonly login: readonly [user: string, password: string] | undefined
}

export interface ServersFile {
  /** By the name of the site; undefined for an entry that cannot be used. */
  readonly servers: ReadonlyMap<string, ServerAddress | undefined>
  /** Errors that affect a single site, with file and line. */
  readonly problems: readonly string[]
}

const isAddress = (value: unknown): value is string =>
  typeof value === 'string' && /^rediss?:\/\/[^/?#]+\/?$/.test(value) && URL.canParse(value)

/** Faults: config/unreadable, config/invalid. */
export async function readServersFile(file: string): Promise<ServersFile> {
  const text = await readTextFile(file, fileLimits.json)
  const entries = Object.entries(parseSecretJson(text, file))
  const keys = Map.groupBy(
    [...keysOf(text)].filter(key => key.parent === undefined),
    key => key.name,
  )
  const servers = new Map<string, ServerAddress | undefined>()
  const problems: string[] = []
  for (const [site, value] of entries) {
    const lines = keys.get(site)!.map(key => key.line)
    const place = `${file}:${lines.at(-1)}`
    // A key that is no name could be a URL with its password.
    const entry = isLabel(site) ? `the server of ${site}` : 'the server'
    if (!isAddress(value)) {
      const form = 'redis://USER:PASSWORD@HOST:PORT or rediss://…, without a database'
      throw new Fault('config/invalid', `${place}: ${entry} must be ${form}`, {
        hint: 'In a password, write / as %2F, ? as %3F, # as %23 and % as %25.',
      })
    }
    const server = addressOf(new URL(value))
    servers.set(site, server)
    if (!isLabel(site))
      problems.push(`${place}: the entry has no effect, because its key is not a site's name such as "shop"`)
    if (lines.length > 1) problems.push(`${place}: the entry replaces the one on line ${lines.at(-2)}`)
    if (server === undefined)
      problems.push(
        `${place}: ${entry} cannot be used, because a % in its user or password is not written as %25`,
      )
  }
  return { servers, problems }
}

function addressOf(url: URL): ServerAddress | undefined {
  const { username, password } = url
  if (username + password === '') return { url, login: undefined }
  try {
    return { url, login: [decodeURIComponent(username) || 'default', decodeURIComponent(password)] }
  } catch {
    return undefined
  }
}
