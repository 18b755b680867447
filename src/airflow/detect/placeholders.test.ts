import { expect, it } from 'vitest'
import { findPlaceholders } from './placeholders.ts'

it.each([
  ['API_KEY', 'your_key_here', false],
  ['API_KEY', 'changeme\n', false],
  ['SLACK_TOKEN', '<your-token>', false],
  ['SLACK_TOKEN', 'xxx', false],
  ['AIRFLOW_CONN_API', 'http://:your_api_key@api', false],
  ['AIRFLOW_CONN_API', '{"conn_type": "http", "extra": {"token": "CHANGE_ME"}}', false],
  ['DB_PASSWORD', 'changeme', true],
  ['DATABASE_URL', 'postgres://app:your_password@db/app', true],
  ['AIRFLOW__API__SECRET_KEY', 'your_secret_key', true],
])('finds a placeholder in %s=%j', (name, value, mayWork) => {
  expect(findPlaceholders(name, value)).toMatchObject([{ mayWork }])
})

it.each([
  ['POSTGRES_PASSWORD', 'airflow'],
  ['DATABASE_URL', 'postgres://postgres:postgres@db/app'],
  ['MINIO_SECRET_KEY', 'minioadmin'],
  ['AWS_SECRET_ACCESS_KEY', 'test'],
  ['KEYSTORE_PASSWORD', 'changeit'],
  ['API_KEY', ''],
  ['SUBJECT', 'Your report is ready'],
  ['STATUS', 'todo'],
])('takes %s=%j as it is', (name, value) => {
  expect(findPlaceholders(name, value)).toEqual([])
})
