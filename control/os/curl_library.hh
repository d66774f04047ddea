#pragma once

#include <stdexcept>
#include <string>

#include <curl/curl.h>
#include <dlfcn.h>

namespace wirebird::control {

/// The functions of libcurl. With its dependencies the library takes about 4 MiB, and only URL
/// resolvers, etcd, Consul and some commands need it, so it is loaded and initialized at its first
/// use. It is never unloaded. Any thread.
class curl_library {
  template <typename Function>
  [[nodiscard]] static Function* find(const char* name) {
    static void* const library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    void* const found = library == nullptr ? nullptr : dlsym(library, name);
    if (found == nullptr)
      throw std::runtime_error(std::string("cannot load libcurl.so.4: ") + name);
    return reinterpret_cast<Function*>(found);
  }

  /// Converts to a pointer to the function with this name.
  struct symbol {
    const char* name;
    template <typename Function>
    operator Function*() const {
      return find<Function>(name);
    }
  };

  curl_library() {
    if (find<decltype(curl_global_init)>("curl_global_init")(CURL_GLOBAL_DEFAULT) != CURLE_OK)
      throw std::runtime_error("libcurl cannot start");
  }

 public:
  /// throws: std::runtime_error if the library cannot be loaded.
  [[nodiscard]] static const curl_library& get() {
    static const curl_library loaded;
    return loaded;
  }

  decltype(&curl_easy_init) easy_init = symbol{"curl_easy_init"};
  decltype(&curl_easy_cleanup) easy_cleanup = symbol{"curl_easy_cleanup"};
  decltype(&curl_easy_setopt) easy_setopt = symbol{"curl_easy_setopt"};
  decltype(&curl_easy_getinfo) easy_getinfo = symbol{"curl_easy_getinfo"};
  decltype(&curl_easy_strerror) easy_strerror = symbol{"curl_easy_strerror"};
  decltype(&curl_multi_init) multi_init = symbol{"curl_multi_init"};
  decltype(&curl_multi_cleanup) multi_cleanup = symbol{"curl_multi_cleanup"};
  decltype(&curl_multi_add_handle) multi_add_handle = symbol{"curl_multi_add_handle"};
  decltype(&curl_multi_remove_handle) multi_remove_handle = symbol{"curl_multi_remove_handle"};
  decltype(&curl_multi_socket_action) multi_socket_action = symbol{"curl_multi_socket_action"};
  decltype(&curl_multi_setopt) multi_setopt = symbol{"curl_multi_setopt"};
  decltype(&curl_multi_info_read) multi_info_read = symbol{"curl_multi_info_read"};
  decltype(&curl_slist_append) slist_append = symbol{"curl_slist_append"};
  decltype(&curl_slist_free_all) slist_free_all = symbol{"curl_slist_free_all"};
};

}  // namespace wirebird::control
