// A plugin for clang-tidy that restricts all checks to the declarations of this project.
//
// By itself, clang-tidy matches nothing in library headers, but still spends some time on them.
// tools/lint compiles this file and enables the check `project-scope`.

#include <vector>

#include <clang-tidy/ClangTidyCheck.h>
#include <clang-tidy/ClangTidyModule.h>

namespace {

using clang::ast_matchers::MatchFinder;

class project_scope : public clang::tidy::ClangTidyCheck {
 public:
  using ClangTidyCheck::ClangTidyCheck;

  // The translation unit is matched before the other checks visit its declarations.
  void registerMatchers(MatchFinder* finder) override {
    finder->addMatcher(clang::ast_matchers::translationUnitDecl(), this);
  }

  void check(const MatchFinder::MatchResult& match) override {
    std::vector<clang::Decl*> scope;
    for (clang::Decl* declaration : match.Context->getTranslationUnitDecl()->decls()) {
      const clang::SourceLocation location = declaration->getLocation();
      if (location.isValid() && !match.SourceManager->isInSystemHeader(location)) {
        scope.push_back(declaration);
      }
    }
    match.Context->setTraversalScope(scope);
  }
};

class scope_module : public clang::tidy::ClangTidyModule {
 public:
  void addCheckFactories(clang::tidy::ClangTidyCheckFactories& factories) override {
    factories.registerCheck<project_scope>("project-scope");
  }
};

const clang::tidy::ClangTidyModuleRegistry::Add<scope_module> registration(
    "project-scope", "Restricts all checks to the declarations of this project.");

}  // namespace
