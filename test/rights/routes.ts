// Who may call the routes that name no action, in a private network. The table is written by hand,
// so that no new route is public by accident.

import {
  notificationsRoot,
  partnersRoot,
  tlsKeysRoot,
  zoneKeysRoot,
} from '../../registry-contract/signed/upload-grant.ts'

const paths = (text: string): string[] => text.trim().split(/\s+/)

export const keyedPaths = paths(`
  /inxt/domain-states /inxt/records /inxt/registry /inxt/names/<label>/changes /inxt/copies /inxt/copies/values
  /inxt/domains/<domain> /inxt/domains/<domain>/read /inxt/domains/<domain>/changes
  /inxt/domains/<domain>/excerpt /inxt/domains/<domain>/proof /inxt/domain-history
  /inxt/domains/<domain>/health /inxt/domains/<domain>/prepare /inxt/copies/zones /inxt/accounts/<account>/teams`)

/** Paths with the purpose of their grant. */
export const administratorPaths: Readonly<Record<string, string>> = {
  '/inxt/notifications': notificationsRoot,
  '/inxt/partners': partnersRoot,
  '/inxt/partners/invite': partnersRoot,
  '/inxt/partners/quota': partnersRoot,
  '/inxt/partners/add': partnersRoot,
  '/inxt/partners/remove': partnersRoot,
  '/inxt/partners/fetch': partnersRoot,
  '/inxt/partners/key': partnersRoot,
  '/inxt/partners/settle': partnersRoot,
  '/inxt/tls-keys': tlsKeysRoot,
  '/inxt/zone-keys': zoneKeysRoot,
}

export const otherPaths = {
  'the answer depends on the key': paths(`
    /inxt/chain/rpc /inxt/chain/sync /inxt/status /inxt/condition /inxt/activity /inxt/keys/uses /inxt/health
    /inxt/queries /inxt/queries/details /inxt/traffic`),
  'only for edges': paths('/inxt/blocks /inxt/chain/take-over /inxt/chain/repair'),
  'only for partners': paths(`
    /inxt/partner/accept /inxt/partner/key /inxt/partner/sync /inxt/partner/zones /inxt/partner/zones/<domain>
    /inxt/partner/blocks/<cid> /inxt/partner/backups /inxt/partner/backups/write /inxt/partner/backups/read
    /inxt/partner/state/write /inxt/partner/state/read`),
  'the request has a signature or a secret': paths(`
    /nic/update /inxt/following/<name>/note /inxt/handover/<name> /v1/apps/<name>/orders
    /inxt/versions/<name> /inxt/services /inxt/carried/<host> /inxt/sessions/<ticket> /inxt/visits
    /inxt/partner/sites/<site>/<cid> /inxt/failing-origins`),
  'public, about the edges': paths(`
    /.well-known/inxt-network.json /inxt/edges /inxt/ports /inxt/load /inxt/supply /inxt/pinned
    /v1/machines /routing/v1/peers/<id> /inxt/partner/ready /inxt/partner/epochs /inxt/partner/replaced`),
  'public, about a name or a hash that the caller knows': paths(`
    /inxt/dns /inxt/probe /inxt/why /inxt/receipts/<name> /inxt/following/<name> /inxt/domains/<domain>/delegation
    /v1/apps/<name> /inxt/apps/<name> /v1/services/<domain>
    /v1/services/<domain>/<type> /inxt/holders/<cid> /routing/v1/providers/<cid>
    /inxt/partner/challenges/<host> /inxt/stores/<name>/check`),
  'only in open networks': paths(`
    /inxt/statement /inxt/usage-reports /inxt/witness /inxt/witness/digests /inxt/witness/names
    /inxt/admitted-edges /inxt/rules/<name>/protected-paths /inxt/trust/<name>`),
  'public if the operator announces sites to indexers': ['/ipni/v1/ad/<cid>'],
}
