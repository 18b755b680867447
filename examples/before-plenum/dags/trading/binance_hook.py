"""Trading: signs requests to the exchange."""

import hmac
import os

from airflow.hooks.base import BaseHook


class BinanceHook(BaseHook):
    def sign(self, query):
        api_key = os.environ.get('BINANCE_API_KEY')
        api_secret = os.environ.get('BINANCE_API_SECRET')
        return hmac.new(api_secret.encode(), f'{api_key}&{query}'.encode(), 'sha256').hexdigest()
