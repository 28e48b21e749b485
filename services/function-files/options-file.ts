// `_functions.json`, the file by which a site says that it has functions, and gives them their values.
//
// A site without this file serves `functions/` and `_worker.js` like any other files, as it always did.

import { Cron } from 'croner'
import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { isObject } from '../../base/is-object.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { type LinkOptions, linkErrors, linkKeys } from '../../edge/sites/link-options.ts'
import { isEnvName, reservedEnvNames } from '../../registry-contract/signed/site-secret.ts'
import { type DatabaseBindings, databaseErrors } from '../key-value/api/database-options.ts'

/** Size limit of the file, mostly for database migrations. */
export const optionsBytesMax = 2 * 1024 * 1024

export interface FunctionOptions extends LinkOptions {
  /** Date of the runtime behaviour that the code was written for, as YYYY-MM-DD. */
  readonly compatibilityDate: string | undefined
  readonly compatibilityFlags: readonly string[]
  /** Cron expressions of the `scheduled` handlers, in UTC. */
  readonly crons: readonly string[]
  /** Strings and other JSON values that functions receive in `env`. */
  readonly env: Readonly<Record<string, unknown>>
  /** Replaces `env` for previews. */
  readonly previewEnv: Readonly<Record<string, unknown>> | undefined
  /** Key-value bindings in `env`, each with its own namespace. */
  readonly kv: readonly string[]
  readonly databases?: DatabaseBindings | undefined
  /** Secrets that the functions require in order to start. */
  readonly secrets: readonly string[]
  /** `inxt publish` writes the remaining members. `RoutingOptions` explains the first two. */
  readonly pages: boolean
  readonly answersRest: boolean
  /** May be `placementSchema`. */
  readonly $schema?: unknown
  /** Identifies the key that encrypts the code and the other options (content/private-files.ts). */
  readonly private: { readonly keyId: string; readonly entries: readonly string[] } | undefined
}

/** Values in `env` that are not published. */
export interface SecretValues {
  /** Changes whenever a value changes. */
  readonly version: string
  readonly values: Readonly<Record<string, string>>
}

export const noSecrets: SecretValues = { version: '', values: {} }

/** Returns the names in `env` that no secret replaces. */
export function bindingsOf({
  kv = [],
  databases,
  buckets,
  services,
}: Partial<FunctionOptions> = {}): string[] {
  return [...kv, ...Object.keys({ ...databases, ...buckets, ...services })]
}

const keys = [
  'compatibilityDate',
  'compatibilityFlags',
  'crons',
  'env',
  'previewEnv',
  'kv',
  'databases',
  'secrets',
]
const generatedKeys = ['$schema', 'pages', 'answersRest', 'private']
const valuesMax = 100
const cronsMax = 10

const privateCode = v.object({
  keyId: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)),
  entries: v.array(v.string()),
})

/** Fault config/invalid with a line for each error. */
export function parseOptions(text: string): FunctionOptions {
  let json: unknown
  try {
    json = parseJsonText(text.trim() === '' ? '{}' : text, keepLastKey)
  } catch (error) {
    throw invalid([(error as Error).message])
  }
  if (!isObject(json)) throw invalid(['it is not a JSON object'])
  const { compatibilityDate, compatibilityFlags = [], crons = [], env = {}, kv = [], secrets = [] } = json
  const errors = Object.keys(json)
    .filter(key => ![...keys, ...linkKeys, ...generatedKeys].includes(key))
    .map(key => `"${key}" is unknown; use ${[...keys, ...linkKeys].join(', ')}`)
  if (compatibilityDate !== undefined && !/^\d{4}-\d\d-\d\d$/.test(`${compatibilityDate}`))
    errors.push('"compatibilityDate" must be a date such as 2026-12-01')
  if (!isFlags(compatibilityFlags)) errors.push('"compatibilityFlags" must be a list of names')
  errors.push(...cronErrors(crons), ...envErrors(env), ...linkErrors(json, isEnvName))
  errors.push(...databaseErrors(json['databases'], isEnvName))
  if (json['previewEnv'] !== undefined) errors.push(...envErrors(json['previewEnv']))
  if (json['private'] !== undefined && !v.is(privateCode, json['private']))
    errors.push('"private" is malformed')
  if (!isNames(kv)) errors.push('"kv" must be a list of names such as "SESSIONS"')
  if (!isNames(secrets)) errors.push('"secrets" must be a list of names such as "API_KEY"')
  if (errors.length > 0) throw invalid(errors)
  const routing = { pages: json['pages'] === true, answersRest: json['answersRest'] === true }
  return { ...json, ...routing, compatibilityFlags, crons, env, kv, secrets } as FunctionOptions
}

function isFlags(value: unknown): boolean {
  return Array.isArray(value) && value.length <= valuesMax && value.every(one => /^\w{1,100}$/.test(`${one}`))
}

/** Throws an Error for anything but the five fields of cron. */
export function parseCron(text: string): Cron {
  return new Cron(text, { paused: true, timezone: 'UTC', mode: '5-part' })
}

function cronErrors(crons: unknown): string[] {
  if (!Array.isArray(crons) || crons.length > cronsMax)
    return [`"crons" must be a list of at most ${cronsMax} strings such as "*/15 * * * *"`]
  return crons.flatMap(cron => {
    const what = cronError(cron)
    const example = 'minute, hour, day, month and day of the week, such as "*/15 * * * *"'
    return what === undefined
      ? []
      : [`"crons" has ${JSON.stringify(cron).slice(0, 100)}: ${what}; write ${example}`]
  })
}

function cronError(cron: unknown): string | undefined {
  if (typeof cron !== 'string' || cron.length > 100) return 'it is not a cron expression'
  try {
    return parseCron(cron).nextRun() === null ? 'it is never due' : undefined
  } catch (error) {
    return (error as Error).message.replace(/^CronPattern: /, '').replace(/\.$/, '')
  }
}

function envErrors(env: unknown): string[] {
  if (!isObject(env)) return ['"env" must be an object such as { "GREETING": "Hello" }']
  if (Object.keys(env).length > valuesMax) return [`"env" has more than ${valuesMax} names`]
  return Object.keys(env).flatMap(name => {
    if (reservedEnvNames.includes(name)) return [`"env" has ${name}, a name that every function has already`]
    return isEnvName(name)
      ? []
      : [`"env" has "${name.slice(0, 100)}": a name may contain only letters, digits and _`]
  })
}

function isNames(value: unknown): boolean {
  return Array.isArray(value) && value.length <= valuesMax && value.every(isEnvName)
}

function invalid(errors: readonly string[]): Fault {
  return new Fault('config/invalid', errors.map(error => `${optionsFile}: ${error}`).join('\n'))
}
