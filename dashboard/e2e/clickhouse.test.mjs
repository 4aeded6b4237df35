// The operations lead's questions, answered by ClickHouse. cmd/weir's TestQuestionsInABrowserWithClickHouse runs it.
import { after, before, describe } from 'node:test'
import { launch } from './browser.mjs'
import { questions } from './questions.mjs'

const { WEIR_CLICKHOUSE_URL } = process.env
if (!WEIR_CLICKHOUSE_URL) throw new Error('set WEIR_CLICKHOUSE_URL to an empty database')

describe('with ClickHouse', () => {
  let browser
  before(async () => { browser = await launch() })
  after(() => browser?.close())
  questions(() => ({ browser, settings: { WEIR_CLICKHOUSE_URL } }))
})
