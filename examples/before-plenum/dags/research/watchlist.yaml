# Research: a dag-factory DAG.
research_watchlist:
  schedule: null
  tasks:
    show:
      operator: airflow.operators.bash.BashOperator
      bash_command: "echo {{ var.value.market_watchlist }} at {{ conn.market_feed.host }}"
