// Reads `inxt.json` in the working folder.

import { Fault } from '../../base/fault.ts'
import { readOptionalText } from '../../base/io/file.ts'
import { isProduction } from '../../edge/sites/environment-file.ts'
import { normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import { labelFor } from './guess-name.ts'
import { type ProjectFile, parseProject, projectFileName } from './project-file.ts'

/** Returns an empty project if there is no file. Faults: config/invalid, config/unreadable. */
export async function readProject(): Promise<ProjectFile> {
  const text = await readOptionalText(projectFileName)
  return text === undefined ? {} : parseProject(text, projectFileName)
}

/** Wrangler takes its environment from CLOUDFLARE_ENV too. `typed` is the value of --env. Fault input/invalid. */
export function chosenEnvironment(typed?: string): string | undefined {
  if (typed === '') throw new Fault('input/invalid', '--env is empty', { hint: 'Name an environment.' })
  return typed ?? (process.env['CLOUDFLARE_ENV'] || undefined)
}

/** The label of a site that was typed, or that of the project in the chosen environment. Faults as `mainLabel`. */
export function siteLabel(typed: string | undefined): Promise<string> {
  return environmentLabel(typed, typed === undefined ? chosenEnvironment() : undefined)
}

/** The label of a site that was typed, or that of the project. Faults: name/*, input/invalid. */
export async function mainLabel(typed: string | undefined): Promise<string> {
  const name = typed ?? (await readProject()).name
  if (name === undefined) {
    throw new Fault('input/invalid', 'the name of the site is missing', {
      hint: `Specify it, or write it into ${projectFileName} with \`inxt init\`.`,
    })
  }
  const { label } = await normalizeLabel(name)
  requireNotReserved(label)
  return label
}

const isSiteOf = (env: string, label: string, own: string | undefined): boolean =>
  own === undefined ? isProduction(env) || label.endsWith(`-${labelFor(env)}`) : env === own

/**
 * Like `mainLabel`, but an environment other than that of the project's site has a site of its own, as at Cloudflare:
 * `shop-staging`. Faults as `mainLabel`.
 */
export async function environmentLabel(typed: string | undefined, env: string | undefined): Promise<string> {
  const label = await mainLabel(typed)
  if (env === undefined) return label
  const { name, env: own } = await readProject()
  if (isSiteOf(env, label, own) || name === undefined || label !== (await mainLabel(name))) return label
  const base = own !== undefined && label.endsWith(`-${own}`) ? label.slice(0, -own.length - 1) : label
  return mainLabel(`${base}-${labelFor(env)}`)
}

/** The site whose data a command means. Previews belong to the project's own site. Faults as `siteLabel`. */
export async function dataLabel(typed: string | undefined, options: { env?: string; preview?: boolean }) {
  const chosen = chosenEnvironment(options.env)
  const env = options.preview ? undefined : chosen
  const label = await environmentLabel(typed, env)
  const { name, env: own } = await readProject()
  if (env === undefined || name !== undefined || isSiteOf(env, label, own)) return label
  throw new Fault('input/invalid', `${label} may not be the site of the environment ${env}`, {
    hint: `Name ${label}-${labelFor(env)}, or run the command beside an ${projectFileName} that names the site.`,
  })
}
