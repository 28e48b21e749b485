// Makes a rule from the arguments and options of `inxt rule add`, or from the same fields of the dashboard.

import { domainToASCII } from 'node:url'
import { Fault } from '../../base/fault.ts'
import { fileLimits, readTextFile } from '../../base/io/file.ts'
import { decodeQueryText } from '../../edge/rules/query-matcher.ts'
import type { Condition, ConditionFlag, RuleAction } from '../../edge/rules/site-rule.ts'
import { ruleActions, ruleLimits } from '../../edge/rules/site-rule.ts'
import { rateOf } from '../../edge/sites/proxy-file.ts'
import { parseAddressList } from './address-list.ts'
import type { NewRule } from './site-rules.ts'

type CamelCase<Flag> = Flag extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Flag
export type ListFlag = ConditionFlag | 'address-file'
type ListOption = CamelCase<ListFlag | `except-${ListFlag}`>

/** Returns the name under which Commander passes a flag. */
export const optionOf = <Flag extends string>(flag: Flag) =>
  flag.replace(/-(.)/g, (_, first) => first.toUpperCase()) as CamelCase<Flag>

export interface RuleOptions
  extends Partial<Record<ListOption | 'skip' | 'copyHeader' | 'countStatus', string[]>>,
    Partial<Record<'page' | 'secret' | 'servicePath' | 'signIn' | 'note', string>>,
    Partial<Record<'status' | 'expires' | 'copies' | 'ban' | 'session', number>> {
  readonly keepPath?: boolean
  readonly form?: boolean
}

const actionOfOption = {
  skip: 'allow',
  page: 'maintenance',
  status: 'redirect',
  keepPath: 'redirect',
  ban: 'limit',
  countStatus: 'limit',
  form: 'password',
  session: 'password',
  secret: 'password',
  copies: 'password',
  copyHeader: 'auth',
  servicePath: 'auth',
  signIn: 'auth',
} satisfies Partial<Record<keyof RuleOptions, RuleAction>>

/** `addRule` checks the values. Faults: input/invalid, config/unreadable. */
export async function typedRule(
  action: string,
  value: string | undefined,
  options: RuleOptions,
): Promise<NewRule> {
  if (!ruleActions.includes(action as RuleAction))
    throw new Fault('input/invalid', `the action must be one of ${ruleActions.join(', ')}`)
  for (const [name, own] of Object.entries(actionOfOption)) {
    const flag = `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`
    if (own !== action && options[name as keyof RuleOptions] !== undefined)
      throw new Fault('input/invalid', `${flag} is only for the action ${own}`)
  }
  const { page, status, secret, servicePath, signIn, expires, note } = options
  return given({
    action,
    ...valueFields(action, value),
    ...{ status, secret, servicePath, signIn, note },
    skips: words(options.skip),
    keepsPath: options.keepPath,
    banS: seconds('--ban', options.ban, ruleLimits.banDaysMax),
    statuses: words(options.countStatus)?.map(text => text.toLowerCase()),
    form: options.form || undefined,
    sessionS: seconds('--session', options.session, ruleLimits.sessionDaysMax),
    copyHeaders: words(options.copyHeader),
    page: page === undefined ? undefined : await readTextFile(page),
    expiresAt: expires === undefined ? undefined : Date.now() + expires,
    when: await typedConditions(flag => options[optionOf(flag)]),
    unless: await typedConditions(flag => options[optionOf(`except-${flag}`)]),
  }) as NewRule
}

async function typedConditions(typed: (flag: ListFlag) => string[] | undefined): Promise<object | undefined> {
  return given({
    hosts: hosts(typed('host')),
    paths: paths(typed('path')),
    queries: typed('query')?.map(parameterOf),
    methods: capitals(typed('method')),
    addresses: await addresses(typed('address'), typed('address-file')),
    countries: capitals(typed('country')),
    agents: typed('user-agent'),
    headers: typed('header')?.map(headerOf),
  } satisfies Record<Condition, unknown>)
}

function valueFields(action: string, value: string | undefined): object {
  if (action === 'limit')
    return rateOf(value ?? '') ?? refuse('limit needs a rate, such as 10/s, 30/min or 100/h')
  if (action === 'redirect' || action === 'auth')
    return { [action === 'auth' ? 'url' : 'to']: value ?? refuse(`${action} needs a URL`) }
  if (value === undefined) return {}
  return refuse(
    action === 'password'
      ? 'password takes no further argument: the password comes from a prompt, or from standard input'
      : `${action} takes no further argument: select requests with options, such as --address`,
  )
}

function seconds(flag: string, ms: number | undefined, daysMax: number): number | undefined {
  if (ms === undefined) return undefined
  if (ms < 1000 || ms > daysMax * 86_400_000) refuse(`${flag} must be from 1 second to ${daysMax} days`)
  return ms / 1000
}

function refuse(what: string): never {
  throw new Fault('input/invalid', what)
}

/** Leaves out undefined fields, and returns undefined if none remains. */
function given(fields: object): object | undefined {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined)
  return entries.length > 0 ? Object.fromEntries(entries) : undefined
}

const words = (texts?: string[]) => texts?.flatMap(text => text.split(',')).map(text => text.trim())
/** A path may contain a comma, but `/a,/b` as one pattern would protect neither page. */
const paths = (texts?: string[]) => texts?.flatMap(text => text.trim().split(/\s*,\s*(?=\/)/))
const capitals = (texts?: string[]) => words(texts)?.map(text => text.toUpperCase())
/** `domainToASCII` would silently cut a path off. */
const hosts = (texts?: string[]) =>
  words(texts)?.map(text => (/[/\\?#]/.test(text) ? text : domainToASCII(text).replace(/\.$/, '')))

async function addresses(typed?: string[], files: string[] = []): Promise<string[] | undefined> {
  const read = async (file: string) => parseAddressList(await readTextFile(file, fileLimits.json), file)
  const all = [words(typed) ?? [], ...(await Promise.all(files.map(read)))].flat()
  return all.length > 0 ? [...new Set(all)] : undefined
}

/** Takes a parameter as it is in a URL. */
function parameterOf(typed: string): object {
  if (typed.includes('&'))
    refuse(`${typed} has several parameters, but a query condition names one. Write %26 for an & in a value`)
  const [name = '', value] = typed.trim().replace(/^\?/, '').split(/=(.*)/s)
  return given({ name: decodeQueryText(name), value: value && decodeQueryText(value) })!
}

function headerOf(text: string): object {
  const colon = text.indexOf(':')
  return colon < 0 ? { name: text } : { name: text.slice(0, colon), value: text.slice(colon + 1).trim() }
}
