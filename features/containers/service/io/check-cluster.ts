// Checks what an edge needs to offer a cluster: at its start, and for `inxt doctor`.

import type { V1SelfSubjectAccessReview } from '@kubernetes/client-node/dist/gen/models/V1SelfSubjectAccessReview.js'
import { Fault, isFault } from '../../../../base/fault.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { ClusterApi, ClusterFault } from './cluster-api.ts'
import { roles } from './cluster-namespace.ts'
import { readRegistryAuth, skopeo } from './push-image.ts'

const group = 'rbac.authorization.k8s.io'
const rights = [
  ...['list', 'create', 'patch', 'delete'].map(verb => ({ verb, resource: 'namespaces' })),
  ...['create', 'patch'].map(verb => ({ verb, group, resource: 'rolebindings' })),
  ...Object.values(roles).map(name => ({ verb: 'bind', group, resource: 'clusterroles', name })),
]
/** Older versions lack admission policies, or the end of a command's input. */
const minorMin = 30
const userNamespacesMinorMin = 33

/** Sends no request. Faults: config/invalid, config/unreadable, tool/missing. */
export async function checkSetup(settings: Settings): Promise<ClusterApi> {
  if (settings['hosting.registry'] === '')
    throw new Fault(
      'config/invalid',
      'hosting.registry is empty, and the nodes of a cluster pull images from it',
    )
  const api = new ClusterApi(settings['hosting.kubeconfig'])
  await readRegistryAuth(settings)
  await skopeo(['--version'])
  return api
}

/** Changes nothing in the cluster. */
export async function checkCluster(settings: Settings): Promise<{ what: string; isGood: boolean }> {
  let api: ClusterApi | undefined
  try {
    api = await checkSetup(settings)
    const { gitVersion, minor } = await api.call<{ gitVersion: string; minor: string }>('GET', '/version')
    const needed = settings['hosting.userNamespaces'] === 'on' ? userNamespacesMinorMin : minorMin
    if (Number.parseInt(minor, 10) < needed)
      throw new Fault('config/invalid', `the cluster has ${gitVersion}, and these settings need 1.${needed}`)
    const user = await api.userName()
    const lacking: string[] = []
    for (const right of rights)
      if (!(await isAllowed(api, right))) lacking.push(`${right.verb} ${right.resource}`)
    if (lacking.length > 0)
      throw new Fault('config/invalid', `${user} may not ${[...new Set(lacking)].join(', ')}`)
    if (await isAllowed(api, { verb: 'get', resource: 'secrets' }))
      return { what: `run in a cluster as ${user}, who can read all its Secrets`, isGood: false }
    return { what: `run in a cluster with Kubernetes ${gitVersion}, as ${user}`, isGood: true }
  } catch (error) {
    if (!isFault(error)) throw error
    const details = error instanceof ClusterFault ? ` (${error.reply})` : ''
    return { what: `do not run: ${error.message}${details}`, isGood: false }
  } finally {
    api?.close()
  }
}

async function isAllowed(api: ClusterApi, resourceAttributes: object): Promise<boolean> {
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes },
  }
  const path = `/apis/${review.apiVersion}/selfsubjectaccessreviews`
  return (await api.call<V1SelfSubjectAccessReview>('POST', path, review)).status?.allowed === true
}
