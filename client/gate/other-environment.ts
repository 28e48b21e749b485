// Keeps a build from going live at the site of another environment, whose data and secrets it would get.

import * as v from 'valibot'
import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import {
  type BuiltFor,
  builtForSchema,
  environmentFile,
  isProduction,
  previews,
  topLevel,
} from '../../edge/sites/environment-file.ts'
import { cidOf } from '../publish/point-name.ts'
import type { NextVersion } from '../smoke-test/publication-test.ts'
import { versionFiles } from '../smoke-test/version-files.ts'
import { type Finding, type GateOptions, passGate } from './gate.ts'
import { type LiveSite, liveContenthash } from './live-site.ts'

export interface EnvironmentOptions extends GateOptions {
  /** Environment that `inxt.json` states for the site. It counts until a live version records one. */
  readonly siteEnvironment?: string | undefined
}

interface Version extends Pick<NextVersion, 'root' | 'get'> {
  /** Environment that this machine remembers of a preview. An encrypted version shows none. */
  readonly builtFor?: string | undefined
}

/** Call it before the version runs with live data. Faults: those of `passGate`. */
export async function checkEnvironment(
  site: LiveSite,
  next: Version,
  options: EnvironmentOptions,
): Promise<void> {
  const root = cidOf(liveContenthash(site.rights))
  if (root === formatCid(next.root)) return
  const [built, live] = await Promise.all([
    builtForOf(next),
    root === undefined ? undefined : builtForOf({ root: parseCid(root), get: site.get }),
  ])
  const environment = built.environment ?? next.builtFor
  await passGate(compareBuilds(site.name, { ...built, environment }, live, options.siteEnvironment), options)
}

/** A live version that cannot be read must not keep its repair from going live. */
async function builtForOf({ get, root }: Version): Promise<BuiltFor> {
  const bytes = await versionFiles(get, root).read(environmentFile).catch(withoutFault)
  const parsed = bytes && v.safeParse(v.pipe(v.string(), v.parseJson(), builtForSchema), fileText(bytes))
  return parsed?.success ? parsed.output : {}
}

/** `live` is undefined for a site without a version. */
export function compareBuilds(
  name: string,
  next: BuiltFor,
  live: BuiltFor | undefined,
  stated?: string,
): Finding[] {
  const findings: Finding[] = []
  if (!belongsTo(name, next.environment, live, stated))
    findings.push({
      check: 'other-environment',
      what:
        `The version was built for ${textOf(next.environment)}, ` +
        `but ${name} is the site of ${textOf(live?.environment)}`,
      advice:
        next.environment === previews
          ? 'Build it for the live site with `inxt publish`.'
          : `It would get the data and secrets of ${name}. ` +
            `Publish it under a name of its own, or build it with the site's --env.`,
      isTemporary: true,
    })
  // A domain that was attached in Cloudflare's dashboard leaves no trace in the project.
  if (next.isRestricted && live !== undefined && !live.isRestricted)
    findings.push({
      check: 'no-start-page',
      what: 'The version answers only service bindings and the paths of its "routes", but the live one is public',
      advice: 'If visitors need all of it, set "workers_dev" to true in the Wrangler file.',
      isTemporary: true,
    })
  return findings
}

function belongsTo(name: string, environment: string | undefined, live?: BuiltFor, stated?: string): boolean {
  if (environment === previews) return false
  if (live === undefined) return true
  const isMain = (one: string | undefined): boolean =>
    one === undefined || one === topLevel || isProduction(one)
  if (environment === undefined) return isMain(live.environment)
  if (live.environment !== undefined) return environment === live.environment
  return isMain(environment) || environment === stated || name.endsWith(`-${environment}`)
}

function textOf(environment = 'production'): string {
  if (environment === topLevel) return "Wrangler's top-level settings"
  return environment === previews ? previews : `the environment ${environment}`
}
