// Operations on the members of a private network.

import * as v from 'valibot'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import { createDeviceLink, listDevices, revokeDevice } from '../../../client/team/devices.ts'
import {
  previewRemoval,
  type RemovalRequest,
  removalDigest,
  removeMember,
  requireShownRemoval,
} from '../../../client/team/removal-requests.ts'
import {
  inviteMember,
  listChanges,
  listMembers,
  revokeInvitation,
  setRole,
} from '../../../client/team/team-requests.ts'
import { flag, listOf, operation, shown, text, whole } from './operation.ts'

const name = text(400)
const roles = ['administrator', 'publisher', 'viewer'] as const
const names = v.optional(
  v.pipe(
    listOf(name),
    v.transform(list => omitEmpty(list)),
  ),
)
const number = v.optional(whole(0, 1_000_000))
const invitation = {
  role: v.picklist([...roles, 'edge']),
  sites: names,
  domains: names,
  hours: number,
  uses: number,
}
const id = v.pipe(v.string(), v.regex(/^[0-9a-f]{8}$/))
const removal = { member: name, heir: v.optional(name), keepsKeys: flag, stopsTransfers: flag, shown }

async function preview(request: RemovalRequest) {
  const removal = await previewRemoval(request)
  return { ...removal, digest: removalDigest(removal) }
}

function removeAsShown({ shown, ...request }: RemovalRequest & { readonly shown: string }) {
  return removeMember({
    ...request,
    async approve(removal) {
      // The preview comes before the choice, and lists the services of kept keys too.
      const previewed = request.keepsKeys ? await previewRemoval({ ...request, keepsKeys: false }) : removal
      requireShownRemoval(shown, previewed)
      return true
    },
  })
}

export const memberOperations = {
  'member.list': operation({ input: {}, run: (_, { request }) => listMembers(request) }),
  'member.history': operation({
    input: { subject: v.optional(name), limit: whole(1, 1000) },
    run: (input, { request }) => listChanges({ ...input, ...request }),
  }),
  'member.setRole': operation({
    input: {
      member: name,
      role: v.picklist(roles),
      sites: names,
      domains: names,
      allSites: flag,
      shown: v.optional(v.string()),
    },
    run({ allSites, ...input }, { request }) {
      const sites = (input.sites ?? input.domains) === undefined ? 'keep' : input.sites
      return setRole({ ...input, ...request, askFirst: request.ask, sites: allSites ? 'all' : sites })
    },
  }),
  'member.invite': operation({
    input: invitation,
    run: (input, { request }) => inviteMember({ ...input, ...request }),
  }),
  'member.revokeInvitation': operation({
    input: { id },
    run: (input, { request }) => revokeInvitation({ ...input, ...request }),
  }),
  'member.previewRemoval': operation({
    input: { member: name },
    run: (input, { request }) => preview({ ...input, ...request }),
  }),
  'member.remove': operation({
    input: removal,
    run: (input, { request }) => removeAsShown({ ...input, ...request }),
  }),
  'device.link': operation({
    input: { member: v.optional(name) },
    run: (input, { request }) => createDeviceLink({ ...input, ...request }),
  }),
  'device.list': operation({ input: {}, run: (_, { request }) => listDevices(request) }),
  'device.revoke': operation({
    input: { device: name, keepsLinked: v.optional(v.boolean()) },
    run: (input, { request }) => revokeDevice({ ...input, ...request }),
  }),
}
