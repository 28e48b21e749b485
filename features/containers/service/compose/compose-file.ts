// Reads a Compose file (https://github.com/compose-spec/compose-spec) as an application for any operator's machine.
//
// Each key is honoured, or refused by its name, or named in a note if it has no effect there. All reasons for a refusal
// are listed at once.

import { Fault } from '../../../../base/fault.ts'
import { isObject } from '../../../../base/is-object.ts'
import { type Application, type FurtherIngress, servicesMax, volumesMax, volumesOf } from '../application.ts'
import { ignoredKeys } from './compose-ignored.ts'
import { findFurtherIngresses, findIngress } from './compose-ingress.ts'
import { findLostIsolation, type LostIsolation } from './compose-isolation.ts'
import { type FolderUse, readOptions } from './compose-options.ts'
import { ComposeProject, type ProjectFiles } from './compose-project.ts'
import { type ComposeService, replicasOf, ServiceReader } from './compose-service.ts'
import { entriesOf, tableOf, textOf } from './compose-values.ts'

export interface ComposeApplication
  extends Pick<Application, 'count' | 'waitForCopy' | 'countMax' | 'entrance' | 'callers' | 'overlaps'> {
  readonly services: readonly ComposeService[]
  readonly furtherEntrances: readonly FurtherIngress[]
  /** Says what becomes of writable folders, by their paths as the file has them. */
  readonly folders: ReadonlyMap<string, FolderUse>
  /** Limit per machine and month. */
  readonly priceMaxInxt: number | undefined
  /** An empty list allows all countries. */
  readonly countries: readonly string[]
  readonly bytesPerS: number | undefined
  /** Architecture as images name it; undefined if the file sets no platform. */
  readonly architecture: string | undefined
  /** Undefined for the default of the network. */
  readonly hasPrivateImages: boolean | undefined
  /** Paths of the env files and secrets, as the file has them, also those of services that do not start. */
  readonly secretFiles?: readonly string[]
  /** Values substituted from the shell and from env files. */
  readonly insertedValues: readonly string[]
  /** Stops a deployment, unless an exception names it. */
  readonly lostIsolation?: readonly LostIsolation[]
  /** Differences from Compose, to be shown to the user. */
  readonly notes: readonly string[]
}

const problemsMax = 50
const topKeys = ['version', 'name', 'services', 'networks', 'volumes', 'secrets', 'configs']

/** Fault config/invalid with a line for each reason. `shell` has the variables of the user's shell. */
export function readCompose(
  text: string,
  shell: Readonly<Record<string, string | undefined>>,
  files: ProjectFiles = { readText: () => undefined },
): ComposeApplication {
  const project = new ComposeProject(text, shell, files)
  const { root, problems, notes } = project
  for (const key of Object.keys(root))
    if (!topKeys.includes(key) && !key.startsWith('x-'))
      problems.push(`${key}: this key is not supported; deploy the output of "docker compose config"`)
  const active = activeServices(project)
  if (active.length === 0)
    throw new Fault('config/invalid', listed(['the file has no services that start', ...problems]), {
      hint: 'Write a Compose file: docs/features/containers.md has an example.',
    })
  const services = active.map(([name, service]) => new ServiceReader(project, name, tableOf(service)).read())
  const { count, mostCount, ...options } = readOptions(root['x-inxt'], problems)
  const { priceMaxInxt, countries, bytesPerS, hasPrivateImages, waitForCopy } = options
  const furtherEntrances = findFurtherIngresses(services, options.entrances, project)
  const { service: front, ...entrance } = findIngress(services, options, furtherEntrances, project)
  const architecture = findArchitecture(
    active.map(([, service]) => service),
    problems,
  )
  const linked = withLinks(services, project)
  if (services.length > servicesMax)
    problems.push(
      `services: there are ${services.length}, and an application may have ${servicesMax}; ` +
        'deploy some as another application, and reach it by external_links',
    )
  const volumes = volumesOf({ services }).length
  if (volumes > volumesMax)
    problems.push(`volumes: there are ${volumes}, and an application may have ${volumesMax}`)
  if (Math.max(count, mostCount ?? 1) > 1 && volumes > 0)
    problems.push('x-inxt.count: an application with volumes runs on one machine at a time')
  if (problems.length > 0) throw new Fault('config/invalid', listed(problems))
  const ignored = ignoredKeys({ ...root, services: Object.fromEntries(active) })
  if (ignored.length > 0) notes.push(`these keys have no effect here: ${ignored.join(', ')}`)
  for (const name of project.interpolation.unset)
    notes.push(`the variable ${name} is not set, so it is empty`)
  for (const place of project.interpolation.cut)
    notes.push(`${place}: the text after the closing quote is left out`)
  return {
    count,
    ...(mostCount !== undefined && { countMax: mostCount }),
    priceMaxInxt,
    countries,
    bytesPerS,
    architecture,
    hasPrivateImages,
    ...(options.overlaps !== undefined && { overlaps: options.overlaps }),
    ...(waitForCopy && { waitForCopy }),
    entrance,
    furtherEntrances,
    ...(options.callers && { callers: options.callers }),
    folders: options.folders,
    services: linked.map(one => ({ ...one, isEntrance: (front ?? one.name) === one.name })),
    secretFiles: secretFilesOf(project),
    insertedValues: [...project.interpolation.inserted],
    lostIsolation: [...findLostIsolation(root, active)],
    notes,
  }
}

function secretFilesOf({ root }: ComposeProject): string[] {
  const valuesOf = (key: string) => Object.values(tableOf(root[key])).map(tableOf)
  const envFiles = valuesOf('services').flatMap(service => entriesOf(service['env_file']))
  return [
    ...envFiles.map(entry => (isObject(entry) ? entry['path'] : entry)),
    ...valuesOf('secrets').map(secret => secret['file']),
  ].flatMap(path => textOf(path) ?? [])
}

function activeServices({ root, variables }: ComposeProject): [string, unknown][] {
  const wanted = (variables.get('COMPOSE_PROFILES') ?? '').split(',').map(name => name.trim())
  return Object.entries(tableOf(root['services'])).filter(([, service]) => {
    const profiles = entriesOf(tableOf(service)['profiles'])
    const isWanted = wanted.includes('*') || profiles.some(name => wanted.includes(`${name}`))
    return (profiles.length === 0 || isWanted) && replicasOf(tableOf(service)) !== 0
  })
}

/** Checks what services wait for, and gives each one the names by which others link to it. */
function withLinks(services: readonly ComposeService[], { problems }: ComposeProject): ComposeService[] {
  const names = new Set(services.map(({ name }) => name))
  const links = Map.groupBy(
    services.flatMap(({ links }) => links),
    ({ service }) => service,
  )
  const linked = services.map(service => ({
    ...service,
    aliases: [...new Set([...service.aliases, ...(links.get(service.name) ?? []).map(({ alias }) => alias)])],
    waitsFor: service.waitsFor.filter(({ service: other, isOptional }) => {
      if (!isOptional && !names.has(other))
        problems.push(`services.${service.name}.depends_on: the service ${other} does not exist or start`)
      return names.has(other)
    }),
  }))
  const blocked = new Map(linked.map(({ name, waitsFor }) => [name, waitsFor]))
  for (let before = 0; before !== blocked.size;) {
    before = blocked.size
    for (const [name, waitsFor] of blocked)
      if (!waitsFor.some(({ service }) => blocked.has(service))) blocked.delete(name)
  }
  if (blocked.size > 0) problems.push(`services: ${[...blocked.keys()].join(', ')} depend on each other`)
  return linked
}

function listed(problems: readonly string[]): string {
  const more = problems.length - problemsMax
  const lines = problems.slice(0, problemsMax).map(problem => problem.slice(0, 300))
  return [...lines, ...(more > 0 ? [`and ${more} more errors`] : [])].join('\n')
}

/** Reads `platform`, such as `linux/arm64`. All services run on the same machine. */
function findArchitecture(services: readonly unknown[], problems: string[]): string | undefined {
  const platforms = services.flatMap(service =>
    isObject(service) ? (textOf(service['platform']) ?? []) : [],
  )
  const found = new Set(platforms.map(platform => /^linux\/([a-z0-9]+)(\/|$)/.exec(platform)?.[1]))
  if (found.has(undefined)) problems.push('services: a platform must look like linux/amd64')
  if (found.size > 1) problems.push('services: all must have the same platform, as they run on one machine')
  return [...found][0]
}
