// `inxt app export`: the application of a Compose file as manifests for a Kubernetes cluster.

import { stringify } from 'yaml'
import { Fault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { isApplicationName } from '../../../services/hosting/application.ts'
import { readCompose } from '../../../services/hosting/compose-file.ts'
import { composeBytesMax } from '../../../services/hosting/compose-yaml.ts'
import { manifestsOf } from '../../../services/hosting/kubernetes-manifests.ts'

export async function appExport(file: string, name: string, options: { registry: string }): Promise<void> {
  if (!isApplicationName(name))
    throw new Fault('input/invalid', `${JSON.stringify(name)} is not a valid name: use a-z, 0-9 and "-"`)
  const text = await readTextFile(file, composeBytesMax)
  const manifests = manifestsOf(name, readCompose(text, process.env), options.registry)
  process.stdout.write(
    manifests.map(manifest => stringify(manifest, { aliasDuplicateObjects: false })).join('---\n'),
  )
}
