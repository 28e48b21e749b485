// Operations on the members of a private network. Until a network of release 0.3.0 converts, only the key of its
// sequencer can change them, so each change also has a row in which the edge of this machine signs.

import * as v from 'valibot'
import { findNetwork } from '../../../client/io/find-network.ts'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import { edgeAccount, edgeSettings } from '../../../client/server/edge-settings.ts'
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
import { edgeDefaultsOf } from '../../../config/certificate-settings.ts'
import {
  flag,
  listOf,
  operation,
  type ServerContext,
  serverOperation,
  shown,
  text,
  whole,
} from './operation.ts'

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

async function signedByEdge({ request, server }: ServerContext): Promise<SignedRequest> {
  const { data, settings } = await edgeSettings(server)
  const account = edgeAccount(data, settings)
  const network = { ...(await findNetwork(account)), walletFile: account.wallet }
  return { ...request, network, openWallet: undefined }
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
      return setRole({ ...input, ...request, sites: allSites ? 'all' : sites })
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
  'sequencer.invite': serverOperation({
    input: invitation,
    async run(input, context) {
      const edgeDefaults = edgeDefaultsOf((await edgeSettings(context.server)).settings)
      return inviteMember({ ...input, ...(await signedByEdge(context)), edgeDefaults })
    },
  }),
  'sequencer.revokeInvitation': serverOperation({
    input: { id },
    run: async (input, context) => revokeInvitation({ ...input, ...(await signedByEdge(context)) }),
  }),
  'sequencer.previewRemoval': serverOperation({
    input: { member: name },
    run: async (input, context) => preview({ ...input, ...(await signedByEdge(context)) }),
  }),
  'sequencer.remove': serverOperation({
    input: removal,
    run: async (input, context) => removeAsShown({ ...input, ...(await signedByEdge(context)) }),
  }),
}
