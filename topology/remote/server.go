package remote

import (
	"encoding/gob"
	"net/http"
)

// Handler answers queries with the given function. It doesn't authenticate them, so serve it only with the settings
// from TLS.
func Handler(answer func(Query) Answer) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var queries []Query
		if err := gob.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBytes)).Decode(&queries); err != nil {
			http.Error(w, "unreadable queries: "+err.Error(), http.StatusBadRequest)
			return
		}
		answers := make([]Answer, len(queries))
		for i, q := range queries {
			if r.Context().Err() != nil {
				return
			}
			answers[i] = answer(q)
		}
		w.Header().Set("Content-Type", "application/octet-stream")
		_ = gob.NewEncoder(w).Encode(answers) // fails only if the caller is gone
	})
	return mux
}
