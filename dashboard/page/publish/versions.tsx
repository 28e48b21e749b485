// The versions and previews of a site: what each changed, its address, and the way to make it live.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { SiteOverview } from '../../overviews/network-overview.ts'
import { PlainDialog } from '../controls/dialog.tsx'
import { Card, SiteLink, Table } from '../controls/layout.tsx'
import { Difference } from '../controls/lists.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Loading, Problem } from '../controls/states.tsx'
import { countText, timeText, versionText } from '../format-text.ts'
import { type Content, isPublished, type SiteProps, useVersions } from '../sites/site-state.tsx'
import { lateEdgeTexts } from '../team/outcome.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { useAccountName, useVisitor } from '../wallet/visitor.tsx'
import { changeLines } from './change-lines.ts'

type Version = SiteOverview['versions' | 'previews'][number] & Content

const heads = ['Version', 'Published', 'Stored size:number optional', 'Actions']
const changesShown = 500

export function Versions(props: SiteProps) {
  const { answer, problem, retry } = useVersions(props)
  const isTeam = useVisitor().visitor!.rights !== null
  if (answer === undefined)
    return problem ? <Problem text={problem} retry={retry} /> : <Loading text="Reading the versions…" />
  const { versions, previews } = answer
  const shown = versions[0] ?? props.site
  const live = shown.cid ?? undefined
  const makeLive = (version: Version, isPreview: boolean) =>
    version.cid !== null &&
    version.cid !== live && (
      <MakeLive name={props.site.name} version={version} live={shown} isPreview={isPreview} />
    )
  return (
    <>
      {previews.length > 0 && (
        <Card
          class="wide"
          title="Previews"
          note={
            isTeam
              ? 'Anyone with one of these links can see that preview.'
              : 'They have addresses of their own, and are compared with the live version.'
          }
          tools={isTeam && <RevokeLinks name={props.site.name} />}
        >
          <Table heads={heads} class="rows versions">
            {previews.map(preview => (
              <Row key={`${preview.cid} ${preview.at}`} version={preview} before={live}>
                {makeLive(preview, true)}
              </Row>
            ))}
          </Table>
        </Card>
      )}
      <Card
        class="wide"
        title="Versions"
        note="The last ten are kept. An earlier one opens only with its link."
      >
        <Table heads={heads} class="rows versions" empty="Nothing was published yet">
          {versions.map((version, i) => (
            <Row
              key={`${version.block} ${version.cid}`}
              version={version}
              before={versions[i + 1]?.cid ?? undefined}
              isLive={i === 0}
            >
              {makeLive(version, false)}
            </Row>
          ))}
        </Table>
      </Card>
    </>
  )
}

function RevokeLinks({ name }: { readonly name: string }) {
  return (
    <OperationButton
      needs="manage"
      label="Revoke the links"
      title="Revoke all links to previews"
      confirm="Revoke"
      isDangerous
      operation="previewLink.revoke"
      input={() => ({ site: name })}
      command={() => ({ command: 'preview-link', arguments: [name], options: { revoke: true } })}
      done="The links were revoked."
      warningsOf={({ unconfirmed }) => lateEdgeTexts({ unconfirmedEdges: unconfirmed })}
    >
      <p>Links that were shared stop working. The previews stay, and this page gets new links to them.</p>
    </OperationButton>
  )
}

export function VersionSource({ version }: { readonly version: Version }) {
  const { cid, follows, message, commit, branch, isModified } = version
  if (cid === null)
    return (
      <span class={follows ? 'source' : 'soft'}>
        {follows ? `The site ${follows}` : 'The site was unpublished'}
      </span>
    )
  return (
    <span class="source">
      <bdi class={message ? '' : 'soft'}>{message ?? 'No message'}</bdi>
      <small>
        <code title={cid}>{versionText(cid)}</code>
        {commit && ` · commit ${commit.slice(0, 7)}${isModified ? ' with changes' : ''}`}
        {branch && ` · ${branch}`}
      </small>
    </span>
  )
}

interface RowProps {
  readonly version: Version
  /** Version to diff against. */
  readonly before: string | undefined
  readonly isLive?: boolean
  readonly children: ComponentChildren
}

function Row({ version, before, isLive, children }: RowProps) {
  const [isCompared, compare] = useState(false)
  const nameOf = useAccountName()
  const { cid, at, bytes, url } = version
  return (
    <tr>
      <td>
        <div class="beside">
          <VersionSource version={version} />
          {isLive && isPublished(version) && <Badge tone="good">Live</Badge>}
          {'isRollback' in version && version.isRollback && <Badge>Restored</Badge>}
        </div>
      </td>
      <td title={timeText(at)}>
        {agoText(at)} <small>{'by' in version && nameOf(version.by, version.byName)}</small>
      </td>
      <td class="number optional">{bytes !== null && sizeText(bytes)}</td>
      <td class="actions">
        {children}
        {cid && before && before !== cid && (
          <button type="button" class="small" aria-haspopup="dialog" onClick={() => compare(true)}>
            Changes
          </button>
        )}
        {'branchUrl' in version && version.branchUrl && <SiteLink url={version.branchUrl}>Branch</SiteLink>}
        {url && <SiteLink url={url}>Open</SiteLink>}
        {isCompared && (
          <PlainDialog
            title={`From ${versionText(before!)} to ${versionText(cid!)}`}
            onClose={() => compare(false)}
          >
            <Changes before={before!} after={cid!} />
          </PlainDialog>
        )}
      </td>
    </tr>
  )
}

function Changes({ before, after }: { readonly before: string; readonly after: string }) {
  const changes = useOperation('version.diff', { before, after }, { repeatMs: Infinity })
  return (
    <Read of={changes} what="changes">
      {all => {
        const lines = changeLines(all)
        return (
          <>
            <p class="soft">
              {countText(lines.length, 'change')}
              {lines.length > changesShown && `, of which the first ${changesShown} are listed`}:
            </p>
            <Difference lines={lines.slice(0, changesShown)} />
          </>
        )
      }}
    </Read>
  )
}

interface MakeLiveProps {
  readonly name: string
  readonly version: Version
  readonly live: Content
  readonly isPreview: boolean
}

function MakeLive({ name, version, live, isPreview }: MakeLiveProps) {
  const cid = version.cid!
  const label = isPreview ? 'Promote' : 'Roll back'
  return (
    <OperationButton
      needs="publish"
      label={label}
      class="small"
      title={`${label} ${isPreview ? '' : 'to '}${versionText(cid)}`}
      operation={isPreview ? 'version.promote' : 'version.rollback'}
      shown={live}
      input={() => ({ site: name, version: cid })}
      command={() => ({ command: isPreview ? 'promote' : 'rollback', arguments: [name, cid] })}
      done={`Version ${versionText(cid)} is live.`}
    >
      <p>
        All visitors of {name} get this version. The site's own rules, secrets, stored values and DNS records
        stay as they are. You can return to the version that is live now.
      </p>
      <VersionSource version={version} />
      {live.cid && <Changes before={live.cid} after={cid} />}
    </OperationButton>
  )
}
