// Finds the keys of a Compose file that are accepted and have no effect, so that none is dropped silently.

import { isObject } from '../../../../base/is-object.ts'
import { type ComposeObject, entriesOf, tableOf } from './compose-values.ts'

/** Keys of a service and of its `build` that concern only Docker's own tools. */
export const toolKeys = ['labels', 'annotations', 'attach', 'develop', 'logging']
export const buildToolKeys = ['labels', 'tags', 'cache_from', 'cache_to']

/** The keys that the readers handle, by the path of their table. `*` is any name, and lists are passed through. */
const handled = {
  'services.*.deploy': 'replicas resources restart_policy',
  'services.*.deploy.resources': 'limits',
  'services.*.deploy.resources.limits': 'cpus memory',
  'services.*.deploy.restart_policy': 'condition max_attempts',
  'services.*.depends_on.*': 'condition required restart',
  'services.*.env_file': 'path required format',
  'services.*.healthcheck': 'test disable interval timeout start_period start_interval retries',
  'services.*.networks.*': 'aliases',
  'services.*.ports': 'target published host_ip protocol mode name',
  'services.*.volumes': 'type source target read_only bind volume tmpfs',
  'services.*.volumes.bind': 'create_host_path',
  'services.*.volumes.volume': 'subpath',
  'services.*.secrets': 'source target uid gid mode',
  'services.*.configs': 'source target uid gid mode',
  'networks.*': 'name internal',
  'volumes.*': 'name driver driver_opts external',
  'secrets.*': 'name file content environment',
  'configs.*': 'name file content environment',
}

/** Returns paths such as `services.web.logging`. */
export function ignoredKeys(root: ComposeObject): string[] {
  const find = (pattern: string, isIgnored: (key: string) => boolean): string[] =>
    entriesAt(root, pattern.split('.')).flatMap(([path, table]) =>
      Object.entries(tableOf(table))
        .filter(([key, value]) => !key.startsWith('x-') && !changesNothing(key, value) && isIgnored(key))
        .map(([key]) => `${path}${key}`),
    )
  const paths = [
    ...find('services.*', key => toolKeys.includes(key)),
    ...find('services.*.build', key => buildToolKeys.includes(key)),
    ...Object.entries(handled).flatMap(([pattern, keys]) =>
      find(pattern, key => !keys.split(' ').includes(key)),
    ),
    ...entriesAt(root, ['services', '*', 'volumes'])
      .filter(([, entry]) => typeof entry === 'string' && /[:,]nocopy(,|$)/.test(entry))
      .map(([path]) => `${path}volume.nocopy`),
  ]
  return [...new Set(paths)]
}

function changesNothing(key: string, value: unknown): boolean {
  const isEmpty = (isObject(value) ? Object.keys(value) : entriesOf(value)).length === 0
  return isEmpty || value === false || (key === 'driver' && value === 'bridge')
}

/** Returns the matching entries, with paths that end in a dot. */
function entriesAt(value: unknown, [step, ...rest]: readonly string[], path = ''): [string, unknown][] {
  if (step === undefined) return [[path, value]]
  return Object.entries(tableOf(value))
    .filter(([key]) => step === '*' || step === key)
    .flatMap(([key, inner]) => entriesOf(inner).flatMap(one => entriesAt(one, rest, `${path}${key}.`)))
}
