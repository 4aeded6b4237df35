// Warns while fraud rules don't judge fresh events.
import type * as api from 'weir/api'
import { useAsk } from '../api.js'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'
import { catalogue } from '../store.js'

const PARTIAL_CAUSES = ['late', 'hot_entity', 'broken_rule']

export const useStatus = (): api.Status | null => useAsk(catalogue.value ? '/v1/status' : null, { every: 15_000 }).data

export const UnjudgedBanner = ({ status }: { status: api.Status | null }) => (
  <>
    {status?.unjudged?.map(({ cause, message, fix }) => {
      const isPartial = PARTIAL_CAUSES.includes(cause)
      return (
        <div key={cause} class={'strip unjudged ' + (isPartial ? 'warn' : 'bad')} role="alert">
          <Icon name="warn" size="14" />
          <span>
            <b>{isPartial ? 'Some events weren’t checked for fraud.' : 'Fraud detection isn’t working.'}</b> {message}{' '}
            {fix}
          </span>
        </div>
      )
    })}
  </>
)
