// `inxt app export`: the application of a Compose file as manifests for a Kubernetes cluster.

import { stringify } from 'yaml'
import { Fault } from '../../../base/fault.ts'
import { isApplicationName } from '../../../services/hosting/application.ts'
import { manifestsOf } from '../../../services/hosting/kubernetes-manifests.ts'
import { readProject } from './project.ts'

export async function appExport(file: string, name: string, options: { registry: string }): Promise<void> {
  if (!isApplicationName(name))
    throw new Fault('input/invalid', `${JSON.stringify(name)} is not a valid name: use a-z, 0-9 and "-"`)
  const manifests = manifestsOf(name, await readProject(file), options.registry)
  process.stdout.write(
    manifests.map(manifest => stringify(manifest, { aliasDuplicateObjects: false })).join('---\n'),
  )
}
