// `_routes.json`, which frameworks write for Cloudflare Pages: the paths for which functions run. All others are files.

import { Fault } from '../../base/fault.ts'
import { isObject } from '../../base/is-object.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { matchesParts } from '../../base/text/wildcard.ts'

export const routesFile = '_routes.json'
export const routesBytesMax = 64 * 1024

/** Above Cloudflare's limit of 100 rules of 100 characters. */
const rulesMax = 1000

/** Whether functions run for a path such as `/api/hello`. */
export type Invokes = (path: string) => boolean

/** Fault config/invalid. */
export function parseRoutes(text: string): Invokes {
  const json = readJson(text)
  const rules = (name: 'include' | 'exclude', none?: readonly string[]): (readonly string[])[] => {
    const value = json[name] ?? none
    if (!Array.isArray(value) || value.length > rulesMax) throw invalid(`"${name}" must be a list of paths`)
    const wrong = value.find(path => typeof path !== 'string' || !path.startsWith('/'))
    if (wrong !== undefined)
      throw invalid(`"${name}" has ${JSON.stringify(wrong)}, which is not a path such as /api/*`)
    return value.map((path: string) => path.split('*'))
  }
  const [include, exclude] = [rules('include'), rules('exclude', [])]
  if (include.length === 0) throw invalid('"include" has no path, so no function would run')
  return path =>
    include.some(parts => matchesParts(parts, path)) && !exclude.some(parts => matchesParts(parts, path))
}

function readJson(text: string): Record<string, unknown> {
  try {
    const json = parseJsonText(text, keepLastKey)
    if (isObject(json)) return json
  } catch (error) {
    throw invalid((error as Error).message)
  }
  throw invalid('it is not a JSON object')
}

function invalid(what: string): Fault {
  return new Fault('config/invalid', `${routesFile}: ${what}`)
}
